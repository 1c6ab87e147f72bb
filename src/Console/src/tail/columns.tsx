import type { ComponentChildren } from 'preact';
import type { Schema } from '../api/client';
import { canSeeTeam } from '../api/identity';
import { recordUrl } from '../deadLetters/selection';
import { t } from '../i18n/messages';
import { pageUrl } from '../shell/location';
import { formatDate, formatDuration, formatTime, localDate, NONE } from '../ui/format';
import { Badge } from '../ui/Messages';
import type { Column } from '../ui/Table';

type Entry = Schema<'TailEntry'>;

export const COLUMNS: Column<Entry>[] = [
  { label: t('Arrived'), value: e => e.logged_at, cell: e => <a href={detailsUrl(e)}>{formatMoment(e.logged_at)}</a> },
  {
    label: t('State'),
    isAnswer: true,
    value: e => e.state,
    cell: e => (e.reason ? <Badge tone="bad">{t('Dead letter')}</Badge> : <Badge tone="good">{t('Stored')}</Badge>),
  },
  {
    label: t('Event'),
    value: e => e.name ?? e.event_type,
    cell: e => twoLines(eventName(e), e.name && e.event_type),
  },
  {
    label: t('Person'),
    value: e => e.user_id,
    cell: e => twoLines(e.user_id, e.project_id && t('in {project}', { project: e.project_id })),
  },
  { label: t('Project'), value: e => e.project_id, isDownloadOnly: true },
  {
    label: t('moment::Time'),
    definition: t("The time at which the event counts, after any correction for the sender's clock."),
    value: e => e.occurred_at,
    cell: e =>
      twoLines(
        formatMoment(e.occurred_at),
        e.timestamp === e.occurred_at ? null : t('sent as {time}', { time: formatMoment(e.timestamp) }),
      ),
  },
  {
    label: t('duration::Counted'),
    definition: t("The duration that the statistics count. A duration above the limit isn't counted."),
    isNumber: true,
    value: countedSeconds,
    cell: e => formatDuration(countedSeconds(e)),
  },
  { label: t('Details'), wraps: true, value: details, cell: e => <code class="tail-details">{details(e)}</code> },
];

function eventName({ name, event_type, reason }: Entry): ComponentChildren {
  const hasChart = event_type === 'custom' && !reason && canSeeTeam();
  return hasChart ? <a href={pageUrl('events', { name })}>{name}</a> : (name ?? event_type);
}

function countedSeconds({ counted_duration_ms: ms }: Entry): number | null | undefined {
  return ms && ms / 1000;
}

function details(entry: Entry): string {
  if (entry.reason) return `${entry.reason}: ${entry.message ?? NONE}`;
  if (!entry.data) return entry.event_type === 'label' ? t("A label's data isn't shown.") : NONE;
  const data = JSON.stringify(entry.data);
  return entry.data_truncated ? t('{data} (truncated)', { data }) : data;
}

function detailsUrl(entry: Entry): string {
  return entry.reason ? recordUrl({ ...entry, consumer: 'events-postgres' }) : pageUrl('search', { q: entry.event_id });
}

function formatMoment(time?: string | null): string {
  if (!time) return NONE;
  const clock = formatTime(time, true);
  return localDate(time) === localDate(Date.now()) ? clock : `${formatDate(time)}, ${clock}`;
}

function twoLines(first: ComponentChildren, second?: string | null): ComponentChildren {
  return (
    <div class="tail-lines">
      {first ?? NONE}
      {second && <div class="muted small">{second}</div>}
    </div>
  );
}
