import type { VNode } from 'preact';
import { useQuery } from '../api/useQuery';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { Card, Code, Properties } from '../ui/Card';
import { saveFile } from '../ui/files';
import { formatCount, formatDateTime } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Load } from '../ui/Messages';
import { Actions } from './Actions';
import { causeOf, type DeadLetter, groupUrl, positionOf } from './selection';

export function RecordPage(): VNode {
  const [consumer = '', topic_id = '', partition = '', offset = ''] = [
    'consumer',
    'topic_id',
    'partition',
    'offset',
  ].map(param);
  const path = { consumer, topic_id, partition, offset };
  const query = useQuery('/api/v1/ops/dead-letters/{consumer}/{topic_id}/{partition}/{offset}', { path }, 3000);
  const record = query.data;
  const target = record &&
    stateOf(record) !== 'Stored' && {
      // The API redrives a record that crashed the processors only if the filter names that reason.
      filter: { ...positionOf(record), reason: record.reason, state: 'all' as const },
      count: 1,
      example: record,
    };
  return (
    <Page
      title="Dead letter"
      parent={
        record
          ? { label: causeOf(record), href: groupUrl(record, { state: record.closed_at ? 'closed' : undefined }) }
          : { label: 'Dead letters', href: pageUrl('dead-letters') }
      }
      controls={<Actions target={target || undefined} onDone={query.reload} />}
    >
      <Load query={query}>{record => <Details record={record} />}</Load>
    </Page>
  );
}

function Details({ record }: { record: DeadLetter }): VNode {
  const { value, closed_at } = record;
  const state = stateOf(record);
  const download = value !== null && (
    <button type="button" class="quiet" onClick={() => saveFile(new Blob([bytesOf(value)]), `record-${record.offset}`)}>
      <Icon name="download" /> Original bytes
    </button>
  );
  return (
    <>
      <Banner
        tone={state === 'Stored' ? 'good' : closed_at ? 'neutral' : 'warn'}
        title={
          closed_at
            ? `${state} on ${formatDateTime(closed_at)}`
            : hasFailedAgain(record)
              ? 'Failed again'
              : causeOf(record)
        }
      >
        <Failure record={record} />
      </Banner>
      <Card title="Record" subtitle={formatCount(record.value_bytes ?? 0, 'byte')} actions={download}>
        <Code value={recordText(record)} />
      </Card>
      <Card title="Details">
        <Properties
          entries={[
            ['Tenant', record.tenant],
            ['Consumer', record.consumer],
            ['Topic, partition and offset', `${record.topic}/${record.partition}/${record.offset}`],
            ['Key', bytesText(record.key)],
            ['First failed', formatDateTime(record.failed_first)],
            ['Last failed', formatDateTime(record.failed_last)],
            ['Attempts', record.attempts],
            ['Fingerprint', record.fingerprint],
          ]}
        />
        {record.headers.length > 0 && (
          <details>
            <summary>Headers</summary>
            <Code value={record.headers.map(h => `${h.name}: ${bytesText(h.value)}`).join('\n')} />
          </details>
        )}
      </Card>
    </>
  );
}

/** A job's attempts are retries before it became a dead letter. */
function hasFailedAgain({ consumer, attempts }: DeadLetter): boolean {
  return consumer.startsWith('events-') && attempts > 1;
}

/** A dead letter keeps its first cause and its original bytes, but has the message of its last attempt. */
export function Failure({ record }: { record: DeadLetter }): VNode {
  if (record.closed_at) return <p>It had failed with this message: {record.message}</p>;
  if (!hasFailedAgain(record)) return <p>{record.message}</p>;
  return (
    <>
      <p>Last attempt: {record.message}</p>
      <p>
        First attempt: {causeOf(record)}.{' '}
        {record.consumer === 'events-postgres' && 'A redrive starts from the original record, so it needs all fixes.'}
      </p>
    </>
  );
}

export function stateOf(record: DeadLetter): string {
  return record.discarded ? 'Discarded' : record.closed_at ? 'Stored' : 'Open';
}

export function recordText(record: DeadLetter): string {
  return record.unreadable ?? (bytesText(record.value, record.truncated) || '(empty)');
}

function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64), character => character.charCodeAt(0));
}

/** Control characters are written as \xNN, and so is every other non-ASCII byte if the bytes aren't UTF-8. */
export function bytesText(base64: string | null, isTruncated = false): string {
  const hex = (character: string): string => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  try {
    // The last character of a truncated record may be incomplete.
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytesOf(base64 ?? ''), { stream: isTruncated });
    return text.replace(/[^\P{Cc}\t\n\r]/gu, hex);
  } catch {
    return atob(base64 ?? '').replace(/[^ -~]/g, hex);
  }
}
