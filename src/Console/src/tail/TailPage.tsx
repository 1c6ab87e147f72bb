import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { me } from '../api/identity';
import { param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Banner, Empty, Load } from '../ui/Messages';
import { Table } from '../ui/Table';
import { COLUMNS } from './columns';
import { ENTRIES_MAX, type Filter, useTail } from './useTail';
import './tail.css';

const TYPES = [
  'annotation',
  'backend_computation',
  'custom',
  'error',
  'label',
  'performance',
  'task_status',
  'tool_efficiency',
  'user_interaction',
];

export function TailPage(): VNode {
  const [isPaused, setIsPaused] = useState(false);
  const filter = { user_id: param('user'), project_id: param('project'), event_type: param('type') };
  return (
    <Page
      title="Live tail"
      subtitle={`Events and dead letters of tenant ${me.tenant}, as they are stored.`}
      controls={
        <button type="button" onClick={() => setIsPaused(!isPaused)}>
          {isPaused ? 'Resume' : 'Pause'}
        </button>
      }
    >
      <search class="row">
        <IdFilter name="user" label="User id" />
        <IdFilter name="project" label="Project id" />
        <select
          aria-label="Event type"
          value={filter.event_type ?? ''}
          onChange={e => setParams({ type: e.currentTarget.value })}
        >
          <option value="">All types</option>
          {TYPES.map(type => (
            <option key={type}>{type}</option>
          ))}
        </select>
      </search>
      <Entries key={JSON.stringify([me.tenant, filter])} filter={filter} isPaused={isPaused} />
    </Page>
  );
}

/** Takes any id, because the person or project may not have an event yet. */
function IdFilter({ name, label }: { name: string; label: string }): VNode {
  return (
    <input
      aria-label={label}
      placeholder={label}
      size={12}
      value={param(name) ?? ''}
      onChange={e => setParams({ [name]: e.currentTarget.value.trim() })}
    />
  );
}

function Entries({ filter, isPaused }: { filter: Filter; isPaused: boolean }): VNode {
  return (
    <Load query={useTail(filter, isPaused)}>
      {({ entries, skipped }) => (
        <>
          {skipped && (
            <Banner tone="warn">The tail fell behind and skipped ahead, so some events weren't shown.</Banner>
          )}
          <Table
            title="Latest events"
            subtitle={
              isPaused ? 'Paused. Resume to see what has arrived since.' : `Newest first, up to ${ENTRIES_MAX}.`
            }
            columns={COLUMNS}
            rows={entries}
            rowKey={e => `${e.topic_id}/${e.partition}/${e.offset}`}
            pageSize={ENTRIES_MAX}
            empty={<Empty title="Waiting for events">Send an event, or change the filters.</Empty>}
          />
        </>
      )}
    </Load>
  );
}
