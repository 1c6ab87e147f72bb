import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { formatCode, formatCount, formatDateTime, formatNumber } from '../ui/format';
import { Badge } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { DAY, HOURS, OBJECTS, PERSON, PROJECT } from './columns';
import { describeWork, importName } from './describe';

type ImportChanges = Schema<'ImportChanges'>;

const COLUMNS: Column<Schema<'RowChange'>>[] = [
  {
    label: 'Change',
    value: row => row.change,
    cell: ({ change }) => (
      <Badge tone={change === 'new' ? 'good' : change === 'missing' ? 'bad' : 'warn'}>{formatCode(change)}</Badge>
    ),
  },
  PERSON,
  { label: 'Hours before', isDownloadOnly: true, value: row => row.hours_before },
  { ...HOURS, cell: row => formatChange(row.hours_before, row.hours, 2) },
  DAY,
  { label: 'Objects before', isDownloadOnly: true, value: row => row.objects_before },
  { ...OBJECTS, cell: row => formatChange(row.objects_before, row.objects, 0) },
  PROJECT,
  { label: 'Where', value: row => (row.change === 'missing' ? `Was ${row.where}` : formatCode(row.where)) },
];

/** How a file differs from what was imported before. */
export function Changes({ changes }: { changes: ImportChanges }): VNode {
  const kinds = ['changed', 'missing', 'new', 'unchanged'] as const;
  const counts = kinds.map(kind => `${formatNumber(changes[`${kind}_rows`])} ${kind}`);
  return (
    <Table
      title="Changes"
      subtitle={`Rows: ${counts.join(', ')}`}
      columns={COLUMNS}
      rows={changes.rows}
      pageSize={5}
      empty={null}
    />
  );
}

/** Says what goes if the file replaces earlier imports. */
export function ReplaceEffect({
  changes: { replaces, missing_rows, changed_rows, missing_events },
}: {
  changes: ImportChanges;
}): VNode {
  const imports = replaces.map(
    old => `${importName(old)} of ${formatDateTime(old.imported_at)} (${describeWork(old.totals)})`,
  );
  // A tool's export has no rows to compare.
  const lost = missing_rows ? formatCount(missing_rows, 'row') : !changed_rows && !!missing_events && 'Some work';
  return (
    <p class="replace-effect">
      {lost && <strong>{lost} that this file lacks will no longer count.</strong>} Replace takes back{' '}
      {imports.join(' and ')}, and imports this file instead.
    </p>
  );
}

function formatChange(before: number | null, after: number | null, digits: number): string {
  const text = formatNumber(after ?? 0, digits);
  return before === null || before === (after ?? 0) ? text : `${formatNumber(before, digits)} → ${text}`;
}
