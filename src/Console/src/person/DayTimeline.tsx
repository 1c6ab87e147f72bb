import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { pageUrl, param, setParams } from '../shell/location';
import { rangeParams, selectedProject, timeZone } from '../shell/selection';
import { Card } from '../ui/Card';
import {
  addDays,
  formatDate,
  formatDuration,
  formatHourCount,
  formatHours,
  formatNumber,
  formatTime,
  localDate,
} from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Empty, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';

type Interval = Schema<'TimelineInterval'>;

const HOUR_MS = 3_600_000;
const STEPS_MAX = 5;

const kindOf = ({ kind }: Interval): string => (kind === 'pause' ? t('time::Pause') : t('time::Active'));

const COLUMNS: Column<Interval>[] = [
  { label: t('time::From'), value: i => i.start, cell: i => formatTime(i.start, true) },
  { label: t('time::To'), value: i => i.end, cell: i => formatTime(i.end, true) },
  { label: t('Counted as'), value: kindOf },
  {
    label: t('Minutes'),
    definition: t('The length of the interval. Time is measured in steps of 10 seconds.'),
    isNumber: true,
    isAnswer: true,
    value: i => i.duration_s / 60,
    cell: i => formatNumber(i.duration_s / 60, 1),
  },
];

interface DayProps {
  userId: string;
  /** Its day is shown unless the URL names another one. */
  lastEventAt: string;
  refreshMs: number;
}

export function DayTimeline({ userId, lastEventAt, refreshMs }: DayProps): VNode {
  const today = localDate(Date.now());
  const day = validDate(param('day')) ?? localDate(Math.min(Date.parse(lastEventAt), Date.now()));
  const query = { from: day, to: day, tz: timeZone(), project_id: selectedProject() };
  const timeline = useQuery('/api/v1/stats/users/{user_id}/timeline', { path: { user_id: userId }, query }, refreshMs);
  const show = (date?: string): void => setParams({ day: date });

  return (
    <div class="person-card">
      <Card
        title={day === today ? t('Today') : formatDate(day, { weekday: 'long', month: 'long' })}
        subtitle={
          <>
            {timeline.data?.known_times?.intervals.length !== 0 && `${t('Active time and pauses')} · `}
            <a href={pageUrl('timesheet', { user: userId, ...rangeParams(day, day) })}>{t('Is work missing?')}</a>
          </>
        }
        actions={
          <>
            <button type="button" aria-label={t('Previous day')} onClick={() => show(addDays(day, -1))}>
              <Icon name="back" />
            </button>
            <input
              type="date"
              aria-label={t('Day')}
              value={day}
              max={today}
              onChange={({ currentTarget: { value } }) => validDate(value) && show(value)}
            />
            <button
              type="button"
              aria-label={t('Next day')}
              disabled={day >= today}
              onClick={() => show(addDays(day, 1))}
            >
              <Icon name="next" />
            </button>
          </>
        }
      >
        <Load query={timeline}>{data => <Day timeline={data} />}</Load>
      </Card>
    </div>
  );
}

/** Leaves out the times that Pipeline made up for imported rows with only a date. */
function Day({ timeline }: { timeline: Schema<'UserTimeline'> }): VNode {
  const { known_times, time_unknown_s } = timeline;
  if (!known_times) return <MeasuredDay timeline={timeline} />;
  return (
    <>
      <Banner tone="neutral">
        <p class="strong">
          {time_unknown_s
            ? t('{hours} without a time of day.', { hours: formatHourCount(time_unknown_s / 3600) })
            : t('Work without a time of day.')}
        </p>
        {t('This was imported or entered with only a date, so its start, end and pauses are unknown.')}
      </Banner>
      {known_times.intervals.length > 0 && <MeasuredDay timeline={{ ...timeline, ...known_times }} />}
    </>
  );
}

function MeasuredDay({ timeline }: { timeline: Schema<'UserTimeline'> }): VNode {
  const { intervals, gap_s } = timeline;
  const [first, last] = [intervals[0], intervals.at(-1)];
  if (!first || !last)
    return <Empty title={t('No active time on this day')}>{t('Choose another day with the arrows.')}</Empty>;

  // Hours are counted from the day's start, because some zones are offset by 30 or 45 minutes.
  const midnight = Date.parse(timeline.window.from ?? first.start);
  const hourOf = (time: string): number => (Date.parse(time) - midnight) / HOUR_MS;
  const firstHour = Math.floor(hourOf(first.start));
  const step = Math.ceil((hourOf(last.end) - firstHour) / STEPS_MAX);
  const steps = Math.ceil((hourOf(last.end) - firstHour) / step);
  const ticks = Array.from({ length: steps + 1 }, (_, i) => midnight + (firstHour + i * step) * HOUR_MS);
  const percent = (hours: number): string => `${(100 * hours) / (steps * step)}%`;
  const range = ({ start, end }: { start: string; end: string }): string => `${formatTime(start)} – ${formatTime(end)}`;
  const rule = t(
    'A gap of more than {seconds, number} seconds between actions is a pause. ' + 'Shorter gaps count as active time.',
    { seconds: gap_s },
  );

  return (
    <>
      <Stats>
        <Stat
          label={t('time::Active')}
          metric="active_time_s"
          value={t('{n} h', { n: formatHours(timeline.active_time_s) })}
        />
        <Stat
          label={t('Pauses')}
          definition={rule}
          value={rich('{hours} h<small> in {count, plural, one {# pause} other {# pauses}}</small>', {
            hours: formatHours(timeline.pause_time_s),
            count: timeline.pauses,
            small: text => <span class="muted small">{text}</span>,
          })}
        />
        <Stat
          label={t('First and last activity')}
          definition={t("The start of the day's first active interval and the end of its last one.")}
          value={range({ start: first.start, end: last.end })}
        />
      </Stats>
      <div role="img" aria-label={t('Timeline of the day. The list below has the same intervals.')}>
        <div class="day-track">
          {intervals.map(interval => (
            <span
              key={interval.start}
              class={`day-${interval.kind}`}
              style={{ left: percent(hourOf(interval.start) - firstHour), width: percent(interval.duration_s / 3600) }}
              title={`${kindOf(interval)} ${range(interval)} (${formatDuration(interval.duration_s)})`}
            />
          ))}
        </div>
        <div class="day-axis muted small">
          {ticks.map(tick => (
            <span key={tick}>{formatTime(tick)}</span>
          ))}
        </div>
      </div>
      <p class="day-legend muted small">
        <span class="day-active" /> {t('time::Active')} <span class="day-pause" /> {t('time::Pause')} · {rule}
      </p>
      <details>
        <summary>{t('Show every interval')}</summary>
        <Table title={t('Intervals')} columns={COLUMNS} rows={intervals} empty={null} />
      </details>
    </>
  );
}

function validDate(text = ''): string | undefined {
  return /^2\d{3}-\d\d-\d\d$/.test(text) && Date.parse(text) && addDays(text, 0) === text ? text : undefined;
}
