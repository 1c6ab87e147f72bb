// What the lists of tasks and the task page have in common.

import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { formatAgo, formatCode, formatDate, formatDateTime, formatDuration, sentences } from '../ui/format';
import { Badge, type Tone } from '../ui/Messages';
import type { Column } from '../ui/Table';

const TONES: Record<string, Tone> = {
  submitted: 'accent',
  accepted: 'good',
  fixed: 'good',
  returned: 'warn',
  in_rework: 'warn',
};

const LABELS: Record<string, string> = {
  to_do: t('To do'),
  in_work: t('In work'),
  submitted: t('Submitted'),
  accepted: t('Accepted'),
  fixed: t('Accepted after a fix'),
  returned: t('Returned'),
  in_rework: t('In rework'),
  skipped: t('Skipped'),
  deleted: t('Deleted'),
  not_reviewed: t('Not reviewed'),
};

export const ANNOTATING = t('Active time on the task, without the time spent reviewing it.');
export const REVIEWING = t("Active time on the task while it held another person's submission.");

export const stateLabel = (state: string): string => LABELS[state] ?? formatCode(state);
export const stateTone = (state: string): Tone => TONES[state] ?? 'neutral';

/** A task's state, or a verdict. */
export function StateBadge({ state }: { state: string }): VNode {
  return <Badge tone={stateTone(state)}>{stateLabel(state)}</Badge>;
}

export function waitingColumn<Row extends { since: string; since_time_unknown: boolean }>(): Column<Row> {
  return {
    label: t('task::Since'),
    definition: t('When the task entered its current state.'),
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

export function timeColumns<Row extends { annotating_s: number; reviewing_s: number }>(rows: Row[]): Column<Row>[] {
  const times = [
    [t('Annotating time'), 'annotating_s', ANNOTATING],
    [t('Reviewing time'), 'reviewing_s', REVIEWING],
  ] as const;
  return times.map(([label, field, definition]) => ({
    label,
    definition: sentences(definition, t('The file has it in seconds.')),
    isNumber: true,
    isDownloadOnly: !rows.some(row => row[field]),
    value: row => row[field],
    cell: row => formatDuration(row[field] || null),
  }));
}
