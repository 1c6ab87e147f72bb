import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { me } from '../api/identity';
import { t } from '../i18n/messages';
import { param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Banner, Empty, Load } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { Table } from '../ui/Table';
import { COLUMNS } from './columns';
import { Rejections } from './Rejections';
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
  const filter = {
    user_id: param('user'),
    project_id: param('project'),
    event_type: param('type'),
    name: param('name'),
  };
  return (
    <Page
      title={t('Live tail')}
      subtitle={t('Events and dead letters of tenant {tenant}, as they are stored.', { tenant: me.tenant })}
      controls={
        <button type="button" onClick={() => setIsPaused(!isPaused)}>
          {isPaused ? t('tail::Resume') : t('tail::Pause')}
        </button>
      }
    >
      <search class="row">
        <TextFilter name="name" label={t('Event name')} />
        <TextFilter name="user" label={t('User id')} />
        <TextFilter name="project" label={t('Project id')} />
        <select
          aria-label={t('Event type')}
          value={filter.event_type ?? ''}
          onChange={e => setParams({ type: e.currentTarget.value })}
        >
          <option value="">{t('All types')}</option>
          {toOptions(TYPES)}
        </select>
      </search>
      <div class="tail">
        <Rejections />
        <div class="stack">
          <Entries key={JSON.stringify([me.tenant, filter])} filter={filter} isPaused={isPaused} />
        </div>
      </div>
    </Page>
  );
}

/** Takes any text, because the event may not have arrived yet. */
function TextFilter({ name, label }: { name: string; label: string }): VNode {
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
            <Banner tone="warn">{t("The tail fell behind and skipped ahead, so some events weren't shown.")}</Banner>
          )}
          <Table
            title={t('Latest events')}
            subtitle={
              isPaused
                ? t('Paused. Resume to see what has arrived since.')
                : t('Newest first, up to {count, number}.', { count: ENTRIES_MAX })
            }
            columns={COLUMNS}
            rows={entries}
            rowKey={e => `${e.topic_id}/${e.partition}/${e.offset}`}
            pageSize={ENTRIES_MAX}
            empty={<Empty title={t('Waiting for events')}>{t('Send an event, or change the filters.')}</Empty>}
          />
        </>
      )}
    </Load>
  );
}
