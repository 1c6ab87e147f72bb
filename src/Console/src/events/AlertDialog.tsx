import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { LimitChart, type Line } from '../alerts/LimitChart';
import { limitLabel, SILENCE_MINUTES_MAX } from '../alerts/LimitDialog';
import { SCHEDULE, SCHEDULES } from '../alerts/states';
import { request } from '../api/client';
import { t } from '../i18n/messages';
import { navigate, pageUrl } from '../shell/location';
import { Dialog } from '../ui/Dialog';
import { Choice, Field, Form } from '../ui/Form';
import { sentences } from '../ui/format';
import { Banner } from '../ui/Messages';
import { NumberInput } from '../ui/NumberInput';
import { type Condition, chooseName, findObstacle, includesCurrent, toSchedule } from './alertRule';
import { groupId, keyName, largestFirst, type Report, type Row, valueName } from './groups';
import { STATISTICS, type View } from './view';

const LINES_MAX = 4;

const CONDITIONS: [Condition, string][] = [
  ['max', t('Above a limit')],
  ['min', t('Below a limit')],
  ['stops', t('Events stop')],
];

interface AlertDialogProps {
  view: View;
  report: Report;
  /** One row for each group. */
  totals: Row[];
  onClose: () => void;
}

/** Makes a schedule of the chart, and shows where it would have fired. */
export function AlertDialog({ view, report, totals, onClose }: AlertDialogProps): VNode {
  const [condition, setCondition] = useState<Condition>('max');
  const [entered, setEntered] = useState<Partial<Record<Condition, number>>>({ stops: 60 });
  const isShare = view.statistic === 'share' && condition !== 'stops';
  const value = entered[condition];
  const limit = value !== undefined && isShare ? Number((value / 100).toPrecision(15)) : value;
  const obstacle = findObstacle(view, condition);
  const times = report.buckets.filter(start => Date.parse(start) < Date.now());
  const lines = largestFirst(totals)
    .filter(group => !group.is_other && view.groups.every(key => group.group[key] != null))
    .map(group => preview({ view, report, times, condition, limit }, group));
  const hits = times.filter((_, i) => lines.some(line => line.isUnusual[i])).length;

  async function save(): Promise<void> {
    const { schedules } = await request('get', SCHEDULES, {});
    const name = chooseName(
      view,
      condition,
      schedules.map(schedule => schedule.name),
    );
    await request('put', SCHEDULE, { path: { name }, body: toSchedule(view, condition, limit ?? 0) });
    navigate(pageUrl('alerts', { name }));
  }

  return (
    <Dialog title={t('Alert when…')} isWide onClose={onClose}>
      <Choice label={t('Condition')} options={CONDITIONS} value={condition} onChange={setCondition} />
      {obstacle ? (
        <Banner tone="warn">{obstacle}</Banner>
      ) : (
        <Form submitLabel={t('Create alert')} onSubmit={save} onCancel={onClose}>
          <Field
            label={condition === 'stops' ? t('Minutes without an event') : limitLabel(condition, isShare)}
            hint={describe(view, condition)}
          >
            <NumberInput
              key={condition}
              name="limit"
              value={value}
              required
              onChange={number => setEntered({ ...entered, [condition]: number })}
              {...(condition === 'stops' && { min: 1, max: SILENCE_MINUTES_MAX, isInteger: true })}
            />
          </Field>
          {lines.length > 0 && (
            <LimitChart
              description={t('{name} over time', { name: view.name })}
              times={times}
              bucket={view.bucket}
              lines={lines
                .toSorted((a, b) => Number(b.isUnusual.includes(true)) - Number(a.isUnusual.includes(true)))
                .slice(0, LINES_MAX)}
              limits={limit === undefined || condition === 'stops' ? [] : [limit]}
              isShare={isShare}
            />
          )}
          <p role="status">
            {limit === undefined
              ? t('Enter a limit to see when the alert would have fired.')
              : t('It would have fired in {hits, number} of the {count, number} intervals of this chart.', {
                  hits,
                  count: times.length,
                })}
          </p>
        </Form>
      )}
    </Dialog>
  );
}

function describe(view: View, condition: Condition): string {
  const [key] = view.groups;
  const when =
    condition === 'stops'
      ? t('It is checked every five minutes. Gaps that are shorter than an interval of the chart are not previewed.')
      : includesCurrent(view, condition)
        ? t('It is checked every five minutes, including the current interval.')
        : t('Each interval is checked after it has ended.');
  return sentences(
    when,
    key && t('Each value of {key} gets its own alert.', { key: keyName(key) }),
    key && condition === 'min' && t('A group that stays silent is no longer checked. For that, use “Events stop”.'),
  );
}

interface Rule {
  view: View;
  report: Report;
  times: string[];
  condition: Condition;
  limit?: number;
}

function preview({ view, report, times, condition, limit }: Rule, group: Row): Line {
  const statistic = condition === 'stops' ? 'count' : view.statistic;
  const id = groupId(group);
  const rows = new Map(report.rows.filter(row => groupId(row) === id).map(row => [row.start, row[statistic]]));
  const values = times.map(
    start => rows.get(start) ?? (['count', 'distinct_count', 'sum'].includes(statistic) ? 0 : null),
  );
  const ends = times.map((_, i) => Date.parse(report.buckets[i + 1] ?? report.window.to ?? ''));
  let lastEvent = Number.POSITIVE_INFINITY;
  const isUnusual = values.map((value, i) => {
    const end = ends[i] || Date.now();
    if (limit === undefined || value == null) return false;
    if (condition === 'stops') {
      if (value > 0) lastEvent = end;
      return Math.min(end, Date.now()) - lastEvent > limit * 60_000;
    }
    const isChecked = end < Date.now() || includesCurrent(view, condition);
    return isChecked && (condition === 'max' ? value > limit : value < limit);
  });
  const label = view.groups.map(key => valueName(report, group, key)).join(' · ') || STATISTICS[statistic];
  return { label, values, isUnusual };
}
