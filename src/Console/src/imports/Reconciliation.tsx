import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { sentences } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { HOURS, OBJECTS, withoutZeros } from './columns';
import { reasonName } from './reasons';
import type { Report } from './usePreview';
import { reword } from './wording';

type Line = Schema<'WorkAmount'> & Partial<Schema<'LeftOutWork'>> & { label: string };

const LINES: Column<Line>[] = [
  {
    label: t('Part'),
    wraps: true,
    value: line => line.label,
    cell: ({ label, where, detail }) =>
      detail ? (
        <>
          {where ? t('{reason} ({place})', { reason: label, place: apiText(where) }) : label}
          <div class="muted small">{reword(detail)}</div>
        </>
      ) : (
        <strong>{label}</strong>
      ),
  },
  { label: t('Where'), isDownloadOnly: true, value: line => line.where && apiText(line.where) },
  { label: t('Rows'), isNumber: true, value: line => line.rows },
  // The explanation needs the whole width of a phone.
  { ...HOURS, isAnswer: undefined },
  OBJECTS,
];

const REJECTIONS: Column<Schema<'ImportRejection'>>[] = [
  { label: t('Where'), value: r => apiText(r.where) },
  { label: t('Why'), wraps: true, value: r => reword(r.detail) },
];

/** Accounts for every row, hour and object of a file. */
export function Reconciliation({ report: { reconciliation, refused, refusals } }: { report: Report }): VNode {
  const { in_file, counted, left_out } = reconciliation;
  const lines: Line[] = [
    { label: t('In the file'), ...in_file },
    { label: t('verb::Counts'), ...counted },
    ...left_out.map(work => ({ label: labelOf(work), ...work })),
  ];
  return (
    <>
      <Table
        title={t('What counts')}
        subtitle={left_out.length > 0 ? t('The lines below the first add up to it.') : t('Nothing is left out.')}
        columns={withoutZeros(LINES, lines)}
        rows={lines}
        empty={null}
      />
      {/* The table above explains only the first row of each reason. */}
      {refused > 1 && (
        <Table
          title={t('Rejected rows')}
          subtitle={sentences(
            refused > refusals.length &&
              t('These are the first {shown, number} of {refused, number}.', { shown: refusals.length, refused }),
            t('Correct them in the file, or resolve them on the timesheet.'),
          )}
          columns={REJECTIONS}
          rows={refusals}
          pageSize={5}
          empty={null}
        />
      )}
    </>
  );
}

function labelOf({ reason, rows, hours }: Schema<'LeftOutWork'>): string {
  if (hours < 0) return t('Added for short pauses');
  const values = { reason: reasonName(reason) };
  return rows ? t('Left out: {reason}', values) : t('Partly left out: {reason}', values);
}
