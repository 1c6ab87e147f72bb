import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatWindow } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { groupId, highestFirst, keyName, type Report, type Row, valueName } from './groups';
import { FIELD_STATISTICS, filterUrl, formatStatistic, STATISTICS, type Statistic, type View } from './view';

const UNMEASURED: Column<Row>[] = [
  { label: t('field::Missing'), isNumber: true, value: row => row.missing },
  { label: t('Not a number'), isNumber: true, value: row => row.non_numeric },
];

export function GroupTable({ view, report }: { view: View; report: Report }): VNode {
  const groupColumn = (key: string): Column<Row> => ({
    label: keyName(key),
    value: row => valueName(report, row, key),
    cell: row => {
      const [value, name] = [row.group[key] ?? null, valueName(report, row, key)];
      return row.is_other ? (
        <span class="muted">{name}</span>
      ) : (
        <a href={filterUrl(view, key, value)} title={name}>
          <bdi>{name}</bdi>
        </a>
      );
    },
  });
  const statisticColumn = (statistic: Statistic): Column<Row> => ({
    label: STATISTICS[statistic],
    isNumber: true,
    isAnswer: view.groups.length > 0 && statistic === view.statistic,
    value: row => row[statistic],
    cell: row => formatStatistic(statistic, row[statistic]),
  });
  const measured = view.field ? (Object.keys(FIELD_STATISTICS) as Statistic[]) : [];
  const statistics = new Set<Statistic>(['count', ...measured, view.statistic]);
  const numbers = [...[...statistics].map(statisticColumn), ...(view.field ? UNMEASURED : [])];
  return (
    <Table
      title={t('Whole period')}
      subtitle={formatWindow(report.window)}
      columns={[...view.groups.map(groupColumn), ...numbers]}
      rows={highestFirst(report.rows, view.statistic)}
      rowKey={groupId}
      empty={null}
      footer={
        report.rows.some(row => row.is_other) && (
          <p class="muted small">
            {t('The row (other) combines all but the top {count, number} groups by “{statistic}”.', {
              statistic: STATISTICS[view.statistic],
              count: report.rows.length - 1,
            })}
          </p>
        )
      }
    />
  );
}
