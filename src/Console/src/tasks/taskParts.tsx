// What the lists of tasks and the task page have in common.
import type { VNode } from 'preact';
import { formatAgo, formatCode, formatDate, formatDateTime, formatDuration } from '../ui/format';
import { Badge, type Tone } from '../ui/Messages';
import type { Column } from '../ui/Table';

const TONES: Record<string, Tone> = {
  submitted: 'accent',
  accepted: 'good',
  fixed: 'good',
  returned: 'warn',
  in_rework: 'warn',
};

export const ANNOTATING = 'Active time on the task, without the time spent reviewing it.';
export const REVIEWING = "Active time on the task while it held another person's submission.";

export const stateTone = (state: string): Tone => TONES[state] ?? 'neutral';

/** A task's state, or a verdict. */
export function StateBadge({ state }: { state: string }): VNode {
  return <Badge tone={stateTone(state)}>{state === 'fixed' ? 'Accepted after a fix' : formatCode(state)}</Badge>;
}

export function waitingColumn<Row extends { since: string; since_time_unknown: boolean }>(): Column<Row> {
  return {
    label: 'Since',
    definition: 'When the task entered its current state.',
    isNumber: true,
    value: task => task.since,
    cell: task =>
      task.since_time_unknown ? (
        formatDate(task.since)
      ) : (
        <span title={formatDateTime(task.since)}>{formatAgo(task.since)}</span>
      ),
  };
}

export function timeColumns<Row extends { annotating_s: number; reviewing_s: number }>(): Column<Row>[] {
  const times = [
    ['Annotating', 'annotating_s', ANNOTATING],
    ['Reviewing', 'reviewing_s', REVIEWING],
  ] as const;
  return times.map(([label, field, definition]) => ({
    label: `${label} time`,
    definition: `${definition} The file has it in seconds.`,
    isNumber: true,
    value: row => row[field],
    cell: row => formatDuration(row[field] || null),
  }));
}
