import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { formatDate } from '../ui/format';
import { Empty } from '../ui/Messages';
import { groupId, largestFirst, type Report, type Row, valueName } from './groups';
import { STATISTICS, type View } from './view';

const COLORS: Series['color'][] = ['accent', 'series-2', 'series-3', 'series-4', 'muted'];

const DATE_PARTS: Record<View['bucket'], Intl.DateTimeFormatOptions> = {
  hour: { year: undefined, hour: '2-digit', minute: '2-digit' },
  day: { year: undefined },
  week: {},
  month: { year: 'numeric', day: undefined },
};

/** `totals` has one row for each group. */
export function EventChart({ view, report, totals }: { view: View; report: Report; totals: Row[] }): VNode {
  const { statistic, groups } = view;
  if (totals.length === 0)
    return <Empty title={t('No events in this period')}>{t('Change the period or the filters.')}</Empty>;

  function toSeries(group: Row, index: number): Series {
    const id = groupId(group);
    const values = new Map(report.rows.filter(row => groupId(row) === id).map(row => [row.start, row[statistic]]));
    return {
      label: groups.map(key => valueName(report, group, key)).join(' · ') || STATISTICS[statistic],
      kind: totals.length === 1 && ['count', 'sum'].includes(statistic) ? 'bars' : 'line',
      color: COLORS[index],
      values: report.buckets.map(
        start => values.get(start) ?? (statistic === 'count' && Date.parse(start) < Date.now() ? 0 : null),
      ),
    };
  }

  return (
    <>
      <Chart
        description={t('{name} over time', { name: view.name })}
        dates={report.buckets}
        labels={report.buckets.map(start => formatDate(start, DATE_PARTS[view.bucket]))}
        series={largestFirst(totals).slice(0, COLORS.length).map(toSeries)}
        format={formatSignificant}
      />
      {totals.length > COLORS.length && (
        <p class="muted small">{t('The chart shows the {count, number} largest groups.', { count: COLORS.length })}</p>
      )}
    </>
  );
}
