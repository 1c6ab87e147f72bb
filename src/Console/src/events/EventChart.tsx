import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { formatDate } from '../ui/format';
import { Empty } from '../ui/Messages';
import { type Filter, groupFilter, withFilter } from './filters';
import { groupId, largestFirst, type Report, type Row, valueName } from './groups';
import type { Selection } from './RowsDialog';
import { STATISTICS, type View } from './view';

const COLORS: Series['color'][] = ['accent', 'series-2', 'series-3', 'series-4', 'muted'];

const MINUTE_STEPS = [5, 15, 30, 60, 120, 240, 360, 720];

const MARGIN_MINUTES = 30;

const DATE_PARTS: Record<View['bucket'], Intl.DateTimeFormatOptions> = {
  minute: { year: undefined, month: undefined, day: undefined, hour: '2-digit', minute: '2-digit' },
  hour: { year: undefined, hour: '2-digit', minute: '2-digit' },
  day: { year: undefined },
  week: {},
  month: { year: 'numeric', day: undefined },
};

interface EventChartProps {
  view: View;
  report: Report;
  /** One row for each group. */
  totals: Row[];
  onSelect: (selection: Selection) => void;
}

export function EventChart({ view, report, totals, onSelect }: EventChartProps): VNode {
  const { statistic, groups } = view;
  if (totals.length === 0)
    return <Empty title={t('No events in this period')}>{t('Change the period or the filters.')}</Empty>;

  const shown = largestFirst(totals).slice(0, COLORS.length);
  const [first, end] = view.bucket === 'minute' ? findBusyMinutes(report) : [0, undefined];
  const buckets = report.buckets.slice(first, end);
  const labels = buckets.map(start => formatDate(start, DATE_PARTS[view.bucket]));
  const isCount = ['count', 'distinct_count'].includes(statistic);
  const [factor, unit] = statistic === 'share' ? [100, '%'] : [1, ''];

  function select(bucket: number, series: number): void {
    const row = shown[series];
    const group = Object.entries(row?.is_other ? {} : (row?.group ?? {}));
    const filters = group.map(([key, value]) => groupFilter(key, value ?? null)).reduce(withFilter, view.filters);
    // The API takes only one = with a value for a key.
    const isEquality = ([, operator, value]: Filter): boolean => operator === '=' && value !== null;
    const isFree = (filter: Filter): boolean =>
      !isEquality(filter) || !filters.some(other => other[0] === filter[0] && isEquality(other));
    onSelect({
      title: labels[bucket] ?? '',
      window: { from: buckets[bucket], to: report.buckets[first + bucket + 1] ?? report.window.to ?? undefined },
      filters: [...filters, ...view.share.filter(isFree)],
      hasOtherGroups: row?.is_other,
    });
  }

  function toSeries(group: Row, index: number): Series {
    const id = groupId(group);
    const rows = report.rows.filter(row => groupId(row) === id);
    const values = new Map(rows.map(row => [row.start, row[statistic] && factor * row[statistic]]));
    return {
      label: groups.map(key => valueName(report, group, key)).join(' · ') || STATISTICS[statistic],
      kind: totals.length === 1 && (isCount || statistic === 'sum') ? 'bars' : 'line',
      color: COLORS[index],
      values: buckets.map(start => values.get(start) ?? (isCount && Date.parse(start) < Date.now() ? 0 : null)),
    };
  }

  return (
    <>
      <Chart
        description={t('{name} over time', { name: view.name })}
        dates={buckets}
        labels={labels}
        steps={view.bucket === 'minute' ? MINUTE_STEPS : undefined}
        series={shown.map(toSeries)}
        format={value => formatSignificant(value) + unit}
        unit={unit}
        onSelect={select}
      />
      {totals.length > COLORS.length && (
        <p class="muted small">{t('The chart shows the {count, number} largest groups.', { count: COLORS.length })}</p>
      )}
    </>
  );
}

/** The range of indexes around the events. Among the 1,440 minutes of a day, a short burst would be one thin bar. */
function findBusyMinutes({ buckets, rows }: Report): [first: number, end: number] {
  const starts = new Set(rows.map(row => row.start));
  const isBusy = buckets.map(start => starts.has(start));
  const first = (Math.floor(isBusy.indexOf(true) / MARGIN_MINUTES) - 1) * MARGIN_MINUTES;
  return [Math.max(0, first), isBusy.lastIndexOf(true) + MARGIN_MINUTES];
}
