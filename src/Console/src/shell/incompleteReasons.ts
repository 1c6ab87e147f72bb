import type { Schema } from '../api/client';
import { canOperate } from '../api/identity';
import { apiText } from '../i18n/apiText';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';

/** A first page can show these, and must not need another download for them. */
const REASONS: Record<string, string> = {
  period_not_over: t("The period isn't over, so more work may be added."),
  events_waiting: t("Some events have arrived but aren't stored yet. Check again in a few minutes."),
  partition_stopped: t('Pipeline has stopped storing some events. An operator needs to run pipeline doctor.'),
  backlog_unknown: t(
    "Pipeline can't tell whether events are waiting. If this lasts, an operator needs to run pipeline doctor.",
  ),
  connector_behind: t("A connected tool hasn't delivered all of its work yet. Check its connector."),
  connector_own_work_only: t(
    "A connector's account sees only its own work. Connect the tool with an administrator's token.",
  ),
  tasks_behind: t('Task counts or times are still being computed. Check again in a few minutes.'),
  tasks_expired: t('Retention removed events of this period before their tasks were counted. Hours are not affected.'),
  unacknowledged_incident: t(
    'Kafka lost records, so some accepted events may be missing. An operator can tell which period to send again.',
  ),
  events_compacted: t(
    'Kafka may have removed events from a compacted topic before they were stored. An operator needs to run pipeline doctor.',
  ),
  events_dropped: t('A traffic rule dropped events that may count here. An operator can tell what it matched.'),
  uncounted_work: t("Some imported rows that may belong here don't count. A team lead can correct or dismiss them."),
  duration_outliers: t(
    "Some durations are above the limit, so their time isn't paid. An operator can raise the limit and replay, or a team lead can dismiss them.",
  ),
  import_unfinished: t(
    "An import or a correction hasn't finished. If it has stopped, a team lead can send it again or undo it.",
  ),
  undo_in_progress: t(
    'An import is being undone, so some of its work may still be counted. Check again in a few minutes.',
  ),
  erasure_in_progress: t("A person's data is being erased, so adjustments may be wrong. Check again in a few minutes."),
  awaiting_review: t('Some submissions have no verdict yet. Once accepted, they count for this period.'),
};

/** Whether nothing is missing but a few unreadable events, which is no reason to doubt a page's answer. */
export function isNearlyComplete(reasons: Schema<'IncompleteReason'>[]): boolean {
  return reasons.every(reason => reason.is_minor);
}

export function describeReason({ code, detail }: Schema<'IncompleteReason'>): string {
  // For an operator, the detail can include why an undo of an import failed.
  if (code === 'undo_in_progress' && canOperate()) return apiText(detail);
  return REASONS[code] ?? codeText('incomplete', code) ?? detail;
}
