import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { formatCount, formatDateTime, formatNumber } from '../ui/format';
import { Banner, Empty } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';

const COUNTS = [
  ['changed', 'Repaired events', 'Events of any type that the transform changes.'],
  ['dropped', 'Dropped events', 'Events for which the transform returns None.'],
  [
    'arrived_later',
    'Arrived later',
    "Events in the range that were stored after the repair began. They aren't repaired.",
  ],
] as const;

const fieldOf = ({ field }: { field: string | null }): string => field ?? '(dropped)';

const FIELDS: Column<Schema<'RepairedField'>>[] = [
  { label: 'Field', value: fieldOf },
  { label: 'Tenant', value: row => row.tenant },
  { label: 'Project', value: row => row.project_id },
  { label: 'Moves to', value: row => row.new_project_id },
  { label: 'Events', isNumber: true, value: row => row.events },
];

const EXAMPLES: Column<Schema<'RepairExample'>>[] = [
  { label: 'Field', value: fieldOf },
  { label: 'Before', value: row => row.before },
  { label: 'After', value: row => row.after },
  { label: 'Type', value: row => row.event_type },
  { label: 'Time', value: row => row.timestamp, cell: row => formatDateTime(row.timestamp) },
  { label: 'Event id', value: row => row.event_id },
];

export function RepairDiff({ repair }: { repair: Schema<'RepairDiff'> }): VNode {
  const months = repair.closed_months.map(({ month, tenant }) => `${month} (${tenant})`);
  return (
    <>
      {months.length > 0 && (
        <Banner tone="warn">Closed months have repaired events, and may get adjustments: {months.join(', ')}.</Banner>
      )}
      {repair.in_earlier_tasks > 0 && (
        <Banner tone="warn">
          Tasks that began before the first recounted day keep their live states. This concerns{' '}
          {formatCount(repair.in_earlier_tasks, 'repaired event')}.
        </Banner>
      )}
      <Stats>
        {COUNTS.map(([field, label, definition]) => (
          <Stat key={field} label={label} definition={definition} value={formatNumber(repair[field])} />
        ))}
      </Stats>
      <Table
        title="Repaired fields"
        columns={FIELDS}
        rows={repair.fields}
        empty={<Empty title="The repair changes no event">Check its range, and try the transform.</Empty>}
      />
      {repair.examples.length > 0 && <Table title="Examples" columns={EXAMPLES} rows={repair.examples} empty={null} />}
    </>
  );
}
