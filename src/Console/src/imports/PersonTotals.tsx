import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { type Column, Table } from '../ui/Table';
import { HOURS, nameColumn, OBJECTS, withoutZeros } from './columns';
import { describeSum } from './describe';

type Total = Schema<'PersonTotal'>;

const COLUMNS: Column<Total>[] = [
  nameColumn(t('Person'), total => total.name ?? total.user_id ?? t('All others')),
  { label: t('User id'), isDownloadOnly: true, value: total => total.user_id },
  { ...HOURS, definition: t('The sum of the durations, including overlaps and work that was imported before.') },
  OBJECTS,
  {
    label: t('Submitted'),
    definition: t('Tasks that the person submitted.'),
    isNumber: true,
    value: total => total.tasks,
  },
];

/** What a lead compares with the file's own totals. */
export function PersonTotals({ totals }: { totals: Total[] }): VNode {
  return (
    <Table
      title={t('Work by person')}
      subtitle={t('{work} in total', { work: describeSum(totals) })}
      columns={withoutZeros(COLUMNS, totals)}
      rows={totals}
      pageSize={10}
      empty={null}
    />
  );
}
