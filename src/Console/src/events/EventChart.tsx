import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { formatDate } from '../ui/format';
import { Empty } from '../ui/Messages';
import { groupFilter, withGroup, withShare } from './filters';
import { groupId, highestFirst, type Report, type Row, valueName } from './groups';
import type { Selection } from './RowsDialog';
import { subjectName } from './subjects';
import { STATISTICS, type View } from './view';

const COLORS: Series['color'][] = ['accent', 'series-2', 'series-3', 'series-4', 'muted'];

/** How many groups the chart draws. */
export const CHART_GROUPS = COLORS.length;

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
  /** The buckets of the groups to draw. */
  report: Report;
  /** One row for each group. */
  totals: Row[];
  onSelect: (selection: Selection) => void;
}

export function EventChart({ view, report, totals, onSelect }: EventChartProps): VNode {
  const { statistic, groups } = view;
  if (totals.length === 0)
    return <Empty title={t('No events in this period')}>{t('Change the period or the filters.')}</Empty>;

  const drawn = new Set(report.rows.filter(row => !row.is_other).map(groupId));
  const shown = highestFirst(totals, statistic).filter(row => drawn.has(groupId(row)));
  const [first, end] = view.bucket === 'minute' ? findBusyMinutes(report) : [0, undefined];
  const buckets = report.buckets.slice(first, end);
  const labels = buckets.map(start => formatDate(start, DATE_PARTS[view.bucket]));
  const isCount = ['count', 'distinct_count'].includes(statistic);
  const [factor, unit] = statistic === 'share' ? [100, '%'] : [1, ''];

  function select(bucket: number, series: number): void {
    const group = Object.entries(shown[series]?.group ?? {});
    const filters = group.map(([key, value]) => groupFilter(key, value ?? null)).reduce(withGroup, view.filters);
    onSelect({
      title: labels[bucket] ?? '',
      window: { from: buckets[bucket], to: report.buckets[first + bucket + 1] ?? report.window.to ?? undefined },
      filters: withShare(filters, view.share),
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
        description={t('{name} over time', { name: subjectName(view) })}
        dates={buckets}
        labels={labels}
        steps={view.bucket === 'minute' ? MINUTE_STEPS : undefined}
        series={shown.map(toSeries)}
        format={value => formatSignificant(value) + unit}
        unit={unit}
        onSelect={select}
      />
      {totals.length > CHART_GROUPS && (
        <p class="muted small">
          {t('The chart shows the top {count, number} groups by “{statistic}” over the whole period.', {
            count: CHART_GROUPS,
            statistic: STATISTICS[statistic],
          })}
        </p>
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
