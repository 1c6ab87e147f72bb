import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { request, type Schema } from '../api/client';
import { canSeeTeam, me } from '../api/identity';
import { useAsync } from '../api/useQuery';
import { currentUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { formatLatest, personName } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { EventResult } from './EventResult';
import { PersonResult } from './PersonResult';
import './search.css';

type User = Schema<'KnownUser'>;

const EVENT_ID = /^[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}$/i;
const OFFSET = /^([\w.-]+)\/(\d+)\/(\d+)$/;

const COLUMNS: Column<User>[] = [
  {
    label: 'Person',
    value: personName,
    cell: user => (
      <a href={currentUrl({ user: user.user_id })}>
        <bdi>{personName(user)}</bdi>
      </a>
    ),
  },
  { label: 'Id', value: user => user.user_id },
  {
    label: 'Last activity',
    value: user => user.last_activity,
    cell: user => formatLatest(user.last_activity, user.last_activity_time_unknown),
  },
];

export function SearchPage(): VNode {
  const text = param('q')?.trim();
  const userId = param('user');
  const input = useRef<HTMLInputElement>(null);
  // Searching again for the same text loads the result again.
  const [searches, setSearches] = useState(0);
  const key = text ? JSON.stringify([text, userId, searches]) : null;
  const query = useAsync(key, signal => search(text ?? '', userId, signal));

  useLayoutEffect(() => {
    if (input.current) input.current.value = text ?? '';
  }, [text]);

  return (
    <Page title="Search" subtitle={`Find out what happened to an event or to a person's work in tenant ${me.tenant}.`}>
      <search>
        <form
          class="row search-box"
          onSubmit={event => {
            event.preventDefault();
            setParams({ q: input.current?.value.trim(), user: null });
            setSearches(searches + 1);
          }}
        >
          <input
            ref={input}
            type="search"
            aria-label="Person, event id or offset"
            placeholder="Name, user id, event id or topic/partition/offset"
            maxLength={300}
          />
          <button type="submit" class="primary">
            Search
          </button>
        </form>
      </search>
      {text ? (
        <Load query={query}>{result => result}</Load>
      ) : (
        <Empty title="Is someone's work missing?">
          Enter their name or id to see what was stored, what is still waiting and what failed.
        </Empty>
      )}
    </Page>
  );
}

/** A user's id can look like an event id or an offset, so a text that matches no event is tried as a person. */
async function search(text: string, userId: string | undefined, signal: AbortSignal): Promise<VNode> {
  const [isOffset, topic = '', partition = '', offset = ''] = OFFSET.exec(text) ?? [];
  let notFound: string | undefined;
  if (isOffset && !me.all_tenants) notFound = 'A search by offset needs a key for all tenants. Search by person or id.';
  else if (!userId && (isOffset || EVENT_ID.test(text)))
    try {
      const trail = await (isOffset
        ? request(
            'get',
            '/api/v1/ops/trail/{topic}/{partition}/{offset}',
            { path: { topic, partition, offset } },
            signal,
          )
        : request('get', '/api/v1/ops/trail/{event_id}', { path: { event_id: text } }, signal));
      return <EventResult trail={trail} />;
    } catch (error) {
      if (!(error instanceof ApiError && error.code === 'no_such_event')) throw error;
      notFound = error.message;
    }

  const id = userId ?? text;
  const { users, next_cursor } = canSeeTeam()
    ? await request('get', '/api/v1/users', { query: { search: id, limit: 500 } }, signal)
    : { users: [], next_cursor: null };
  const exact = users.find(user => user.user_id === id);
  // Someone without stored events isn't listed, but may have dead letters or waiting events.
  const tryAsId = !exact && !userId && (
    <p class="muted">
      Someone else? <a href={currentUrl({ user: text })}>Look up “{text}” as an exact user id</a>.
    </p>
  );
  const person = exact ?? (userId || users.length !== 1 ? undefined : users[0]);
  if (person || userId || (users.length === 0 && !notFound))
    return (
      <>
        <PersonResult id={person?.user_id ?? id} name={person?.user_name} />
        {person && tryAsId}
      </>
    );
  return (
    <>
      {users.length === 0 ? (
        <Banner tone="warn" title="No event found">
          {notFound}
        </Banner>
      ) : (
        <Table
          title="Matching people"
          subtitle={next_cursor ? 'These are the first 500. Type more of the name.' : 'Choose one.'}
          columns={COLUMNS}
          rows={users}
          empty={null}
        />
      )}
      {tryAsId}
    </>
  );
}
