import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { formatCode, formatDateTime, formatList, formatNumber } from '../ui/format';
import { Badge, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { DAY, HOURS, OBJECTS, PERSON, PROJECT } from './columns';
import { describeWork, importName } from './describe';

type ImportChanges = Schema<'ImportChanges'>;

const KINDS: Record<string, [label: string, tone: Tone]> = {
  new: [t('row::New'), 'good'],
  changed: [t('row::Changed'), 'warn'],
  missing: [t('row::Missing'), 'bad'],
};

const COLUMNS: Column<Schema<'RowChange'>>[] = [
  PERSON,
  {
    label: t('row::Change'),
    value: row => row.change,
    cell: ({ change }) => <Badge tone={KINDS[change]?.[1]}>{KINDS[change]?.[0] ?? formatCode(change)}</Badge>,
  },
  { label: t('Hours before'), isDownloadOnly: true, value: row => row.hours_before },
  { ...HOURS, cell: row => formatChange(row.hours_before, row.hours, 2) },
  DAY,
  { label: t('Objects before'), isDownloadOnly: true, value: row => row.objects_before },
  { ...OBJECTS, cell: row => formatChange(row.objects_before, row.objects, 0) },
  PROJECT,
  {
    label: t('Where'),
    value: row => (row.change === 'missing' ? t('was {place}', { place: apiText(row.where) }) : apiText(row.where)),
  },
];

/** How a file differs from what was imported before. */
export function Changes({ changes }: { changes: ImportChanges }): VNode {
  const { changed_rows: changed, missing_rows: missing, new_rows: added, unchanged_rows: same } = changes;
  return (
    <Table
      title={t('Changes')}
      subtitle={t(
        'Rows: {changed, number} changed, {missing, number} missing, {added, number} new, {same, number} ' +
          'unchanged',
        { changed, missing, added, same },
      )}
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
  const imports = replaces.map(old =>
    t('{name} of {time} ({work})', {
      name: importName(old),
      time: formatDateTime(old.imported_at),
      work: describeWork(old.totals),
    }),
  );
  // A tool's export has no rows to compare.
  const lost = missing_rows
    ? t('{n, plural, one {# row} other {# rows}} that this file lacks will no longer count.', { n: missing_rows })
    : !changed_rows && !!missing_events && t('Some work that this file lacks will no longer count.');
  return (
    <p class="replace-effect">
      {lost && <strong>{lost}</strong>}{' '}
      {t('Replace takes back {imports}, and imports this file instead.', { imports: formatList(imports) })}
    </p>
  );
}

function formatChange(before: number | null, after: number | null, digits: number): string {
  const text = formatNumber(after ?? 0, digits);
  return before === null || before === (after ?? 0) ? text : `${formatNumber(before, digits)} → ${text}`;
}
