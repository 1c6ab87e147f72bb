import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { formatCode, formatNumber } from '../ui/format';
import { type Column, Table } from '../ui/Table';
import { HOURS, OBJECTS } from './columns';
import type { Report } from './usePreview';
import { reword } from './wording';

type Line = Schema<'WorkAmount'> & Partial<Schema<'LeftOutWork'>> & { label: string };

const LINES: Column<Line>[] = [
  {
    label: 'Part',
    wraps: true,
    value: line => line.label,
    cell: ({ label, where, detail }) =>
      detail ? (
        <>
          {label}
          {where && ` (${where})`}
          <div class="muted small">{reword(detail)}</div>
        </>
      ) : (
        <strong>{label}</strong>
      ),
  },
  { label: 'Where', isDownloadOnly: true, value: line => line.where },
  { label: 'Rows', isNumber: true, value: line => line.rows },
  HOURS,
  OBJECTS,
];

const REJECTIONS: Column<Schema<'ImportRejection'>>[] = [
  { label: 'Where', value: r => formatCode(r.where) },
  { label: 'Why', wraps: true, value: r => reword(r.detail) },
];

/** Accounts for every row, hour and object of a file. */
export function Reconciliation({ report: { reconciliation, refused, refusals } }: { report: Report }): VNode {
  const { in_file, counted, left_out } = reconciliation;
  const part = refused > refusals.length ? `These are the first ${refusals.length} of ${formatNumber(refused)}. ` : '';
  return (
    <>
      <Table
        title="What counts"
        subtitle={left_out.length > 0 ? 'The lines below the first add up to it.' : 'Nothing is left out.'}
        columns={LINES}
        rows={[
          { label: 'In the file', ...in_file },
          { label: 'Counts', ...counted },
          ...left_out.map(work => ({ label: labelOf(work), ...work })),
        ]}
        empty={null}
      />
      {/* The table above explains only the first row of each reason. */}
      {refused > 1 && (
        <Table
          title="Rejected rows"
          subtitle={`${part}Correct them in the file, or resolve them on the timesheet.`}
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
  return hours < 0
    ? 'Added for short pauses'
    : `${rows ? 'Left out' : 'Partly left out'}: ${reason.replaceAll('_', ' ')}`;
}
