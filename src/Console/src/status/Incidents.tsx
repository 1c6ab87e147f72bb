import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import type { Query } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatDateTime } from '../ui/format';
import { ErrorMessage } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

/** One restore causes an incident in every partition, so they are shown and acknowledged by topic. */
interface Loss {
  topic: string;
  incidents: Schema<'Incident'>[];
}

const MINUTE_MS = 60_000;

function whatToResend({ incidents }: Loss): string {
  const what = incidents.some(i => i.is_event_topic) ? t('Events') : t('Unfinished analysis jobs');
  const from = Math.min(...incidents.map(i => Date.parse(i.lost_after ?? '')));
  // Times are shown without seconds, so the end is rounded up.
  const end = Math.ceil(Math.max(...incidents.map(i => Date.parse(i.detected_at))) / MINUTE_MS) * MINUTE_MS;
  return Number.isNaN(from)
    ? t('{what} accepted before {end}', { what, end: formatDateTime(end) })
    : t('{what} accepted between {start} and {end}', { what, start: formatDateTime(from), end: formatDateTime(end) });
}

function partitionsOf({ incidents }: Loss): string {
  return [...incidents]
    .sort((a, b) => a.partition - b.partition)
    .map(i => (i.stops_partition ? t('{partition} (stopped)', { partition: `${i.partition}` }) : i.partition))
    .join(', ');
}

const CAUSES: Record<string, string> = {
  truncation: t('Last records lost'),
  compaction: t('Compaction'),
  expiry: t('Expired unread'),
  first_start: t('Expired before the first start'),
  recreation: t('Topic replaced'),
};

const COLUMNS: Column<Loss>[] = [
  { label: t('Topic'), value: loss => loss.topic },
  { label: t('Cause'), value: loss => [...new Set(loss.incidents.map(i => CAUSES[i.kind] ?? i.kind))].join(', ') },
  { label: t('Partitions'), value: partitionsOf, wraps: true },
  { label: t('Send again'), value: whatToResend, wraps: true },
];

interface IncidentsProps {
  query: Query<Schema<'IncidentList'>>;
  onChange: () => void;
}

/** The unacknowledged incidents. Without any, it shows nothing. */
export function Incidents({ query, onChange }: IncidentsProps): VNode {
  const [selected, setSelected] = useState<Loss>();
  const all = query.data?.incidents ?? [];
  const losses = [...new Set(all.map(i => i.topic))].map(topic => ({
    topic,
    incidents: all.filter(i => i.topic === topic),
  }));
  const close = (): void => setSelected(undefined);
  const button = (loss: Loss): VNode => (
    <button
      type="button"
      aria-label={t('Acknowledge the loss in {topic}', { topic: loss.topic })}
      onClick={() => setSelected(loss)}
    >
      {t('Acknowledge')}
    </button>
  );

  async function acknowledge({ incidents }: Loss): Promise<void> {
    for (const { id } of incidents)
      await request('post', '/api/v1/ops/incidents/{id}/acknowledge', { path: { id: `${id}` } });
    close();
    onChange();
  }

  return (
    <>
      <ErrorMessage error={query.error} onRetry={query.reload} />
      {losses.length > 0 && (
        <div id="incidents">
          <Table
            title={t('Incidents')}
            subtitle={t('Kafka lost records in these partitions. What Pipeline had already stored is safe.')}
            columns={[...COLUMNS, { label: t('Action'), cell: button, isActions: true }]}
            rows={losses}
            empty={null}
          />
        </div>
      )}
      {selected && (
        <Dialog title={t('Acknowledge the loss in {topic}?', { topic: selected.topic })} onClose={close}>
          <Form submitLabel={t('Acknowledge')} isDestructive onSubmit={() => acknowledge(selected)} onCancel={close}>
            <p>
              {t(
                '{records} may be missing. Send them again if you can. Acknowledging recovers nothing, and ' +
                  'ends all warnings about this loss.',
                { records: whatToResend(selected) },
              )}
            </p>
            {selected.incidents.some(i => i.kind === 'compaction') && (
              <p>
                {t('Set cleanup.policy=delete once the processors have caught up, or Kafka will keep removing events.')}
              </p>
            )}
            {selected.incidents.some(i => i.stops_partition) && (
              <p class="strong">
                {t(
                  'The stopped partitions will resume. Some of their events are too old to be recognized as ' +
                    'duplicates, and may be stored twice.',
                )}
              </p>
            )}
          </Form>
        </Dialog>
      )}
    </>
  );
}
