import type { ComponentChildren, VNode } from 'preact';
import { TrendChart } from '../analyses/TrendChart';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { rich, t } from '../i18n/messages';
import { formatPeriods, isSupplied } from '../people/periods';
import { pageUrl } from '../shell/location';
import { PERIODS, selectedProject, selectedWindow } from '../shell/selection';
import { Card } from '../ui/Card';
import { formatHours, formatNumber, localDate, NONE } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { Change, Stat, Stats } from '../ui/Stat';

const METRICS = [
  [t('Hours'), 'active_time_s', formatHours],
  [t('Submitted'), 'tasks_submitted', formatNumber],
  [t('Returned'), 'tasks_returned', formatNumber],
  [t('Reviewed'), 'tasks_reviewed', formatNumber],
] as const;

/** The selected period beside the previous one, and its hours by day. */
export function PeriodWork({ summary }: { summary: Schema<'UserSummary'> }): VNode {
  const { user_id, current, previous } = summary;
  const selected = selectedWindow();
  const query = { ...selected, project_id: selectedProject(), bucket: 'day' };
  const days = useQuery('/api/v1/events/stats/{user_id}', { path: { user_id }, query });
  const metrics = METRICS.filter(([, metric]) =>
    isSupplied(metric === 'tasks_returned' ? 'tasks_judged' : metric, current, previous),
  );
  return (
    <div class="person-card">
      <Card
        title={PERIODS[selected.period ?? ''] ?? t('Selected period')}
        subtitle={formatPeriods(summary, previous)}
        actions={
          <a class="button" href={pageUrl('timesheet', { user: user_id, period: selected.period })}>
            {t('Open timesheet')}
          </a>
        }
      >
        {metrics.length > 0 && (
          <Stats>
            {metrics.map(([label, metric, format]) => (
              <Stat
                key={metric}
                label={label}
                metric={metric}
                value={metric === 'tasks_returned' ? returned(current) : format(current[metric])}
                note={
                  previous && <Change current={current[metric] ?? 0} previous={previous[metric] ?? 0} format={format} />
                }
              />
            ))}
          </Stats>
        )}
        {current.active_time_s ? (
          <Load query={days}>{({ series }) => series && series.length > 1 && <HoursChart days={series} />}</Load>
        ) : (
          <Empty title={t('No active time in this period')}>{t('Choose another period at the top of the page.')}</Empty>
        )}
      </Card>
    </div>
  );
}

function returned({ tasks_returned, tasks_judged }: Schema<'MetricValues'>): ComponentChildren {
  if (!tasks_judged) return NONE;
  return rich('{returned, number}<small> of {judged, number} judged</small>', {
    returned: tasks_returned,
    judged: tasks_judged,
    small: text => <span class="muted small">{text}</span>,
  });
}

function HoursChart({ days }: { days: Schema<'BucketStatistics'>[] }): VNode {
  return (
    <TrendChart
      measure="total"
      description={t("Hours by day. The timesheet has each day's payable hours as a table.")}
      dates={days.map(day => localDate(day.start))}
      series={{ label: t('Hours by day'), kind: 'bars', values: days.map(day => (day.active_time_s ?? 0) / 3600) }}
      format={hours => t('{n} h', { n: formatNumber(hours, 2) })}
    />
  );
}
