import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request } from '../api/client';
import { useAsync } from '../api/useQuery';
import { pageUrl, param } from '../shell/location';
import { Page } from '../shell/Page';
import { formatCount, formatDateTime } from '../ui/format';
import { Banner, Load } from '../ui/Messages';
import { type Column, downloadRows, Table } from '../ui/Table';
import { Actions, type Target } from './Actions';
import { bytesText, Failure, recordText, stateOf } from './RecordPage';
import { causeOf, type DeadLetter, type Filter, type Group, groupFilter, listFilter, recordUrl } from './selection';
import './deadLetters.css';

const LISTED_MAX = 100;

const COLUMNS: Column<DeadLetter>[] = [
  {
    label: 'Failed',
    value: d => d.failed_first,
    cell: d => <a href={recordUrl(d)}>{formatDateTime(d.failed_first)}</a>,
  },
  {
    label: 'Key',
    definition: "The record's Kafka key, which should be the user's id.",
    value: d => bytesText(d.key),
    cell: d => <bdi>{bytesText(d.key)}</bdi>,
  },
  {
    label: 'Record',
    wraps: true,
    value: recordText,
    cell: d => <code class="record-preview">{recordText(d).slice(0, 200)}</code>,
  },
  { label: 'Attempts', definition: 'How often the record has failed.', isNumber: true, value: d => d.attempts },
  { label: 'State', value: stateOf, isAnswer: true },
  ...(['truncated', 'message', 'tenant', 'topic', 'topic_id', 'partition', 'offset'] as const).map(label => ({
    label,
    value: (d: DeadLetter) => d[label],
    isDownloadOnly: true,
  })),
];

export function GroupPage(): VNode {
  const [title, setTitle] = useState('Dead letters');
  const { state, user_id: user } = listFilter();
  const query = useAsync(
    'group',
    async signal => {
      const named = ['fingerprint', 'reason', 'consumer', 'kind', 'stage'].map(name => [name, param(name)]);
      const filter = { ...listFilter(), ...Object.fromEntries(named), tenant: param('of'), by_tenant: true };
      const [group] = (await request('get', '/api/v1/ops/dead-letters/groups', { query: filter }, signal)).groups;
      if (!group) return null;
      setTitle(causeOf(group));
      const rows = await listNewest(groupFilter(group), LISTED_MAX, signal);
      const target = state
        ? await findDiscarded(group, signal)
        : rows[0] && { filter: groupFilter(group), count: group.count, example: rows[0] };
      return { group, rows, target };
    },
    3000,
  );
  const { group, target } = query.data ?? {};
  const parent = { label: 'Dead letters', href: pageUrl('dead-letters', { state, user }) };
  return (
    <Page
      title={title}
      subtitle={group && `Tenant ${group.tenant} · ${group.consumer}${user ? ` · only ${user}` : ''}`}
      parent={parent}
      controls={<Actions target={target} onDone={query.reload} />}
    >
      <Load query={query}>
        {data =>
          data ? (
            <Records {...data} />
          ) : (
            <Banner tone="good" title={`No ${state ?? 'open'} dead letters with this cause are left`}>
              <a href={parent.href}>Show the other causes</a>
            </Banner>
          )
        }
      </Load>
    </Page>
  );
}

async function listNewest(filter: Filter, limit: number, signal: AbortSignal): Promise<DeadLetter[]> {
  return (await request('get', '/api/v1/ops/dead-letters', { query: { ...filter, limit } }, signal)).dead_letters;
}

/** Of a closed group, only the discarded records can be redriven. The others are stored. */
async function findDiscarded(group: Group, signal: AbortSignal): Promise<Target | undefined> {
  const filter: Filter = { ...groupFilter(group), state: 'discarded' };
  const [example] = await listNewest(filter, 1, signal);
  if (!example) return undefined;
  const { total } = await request('get', '/api/v1/ops/dead-letters/groups', { query: filter }, signal);
  return { filter, count: total, example };
}

function Records({ group, rows }: { group: Group; rows: DeadLetter[] }): VNode {
  const { state } = listFilter();
  return (
    <>
      <Banner tone={state ? 'neutral' : 'warn'} title={formatCount(group.count, `${state ?? 'open'} dead letter`)}>
        {rows[0] && <Failure record={rows[0]} />}
      </Banner>
      <Table
        title="Records"
        subtitle={
          group.count > LISTED_MAX &&
          `The newest ${LISTED_MAX}. The download and the buttons above aren't limited to them.`
        }
        columns={COLUMNS}
        rows={rows}
        empty={null}
        onDownload={() => downloadAll(groupFilter(group))}
      />
    </>
  );
}

async function downloadAll(filter: Filter): Promise<void> {
  const rows: DeadLetter[] = [];
  let cursor: string | undefined;
  do {
    const page = await request('get', '/api/v1/ops/dead-letters', { query: { ...filter, limit: 500, cursor } });
    rows.push(...page.dead_letters);
    cursor = page.next_cursor ?? undefined;
  } while (cursor);
  downloadRows('Dead letters', COLUMNS, rows);
}
