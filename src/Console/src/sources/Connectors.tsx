import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { can } from '../api/identity';
import { useAction } from '../api/useAction';
import type { Query } from '../api/useQuery';
import { apiText } from '../i18n/apiText';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';
import { rowButton } from '../imports/columns';
import { lazy } from '../shell/lazy';
import { Confirm } from '../ui/Confirm';
import { formatAgo, formatCode, sentences } from '../ui/format';
import { Badge, Banner, ErrorDetail, ErrorMessage, Load, type Tone } from '../ui/Messages';
import { Progress } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { TOOLS } from './tools';

const ConnectDialog = lazy(async () => (await import('./ConnectDialog')).ConnectDialog);

type Connector = Schema<'ConnectorStatus'>;

const STATES: Record<string, [label: string, tone: Tone]> = {
  ok: [t('Up to date'), 'good'],
  waiting: [t('Waiting to sync'), 'accent'],
  syncing: [t('Syncing'), 'accent'],
  behind: [t('connector::Behind'), 'warn'],
  failing: [t('Failing'), 'bad'],
};

const COLUMNS: Column<Connector>[] = [
  {
    label: t('Connector'),
    value: c => c.name,
    cell: c => (
      <>
        <div class="strong">{c.name}</div>
        <bdi class="muted small">{`${TOOLS[c.kind]?.title ?? c.kind} · ${c.url}`}</bdi>
      </>
    ),
  },
  { label: t('Address'), value: c => c.url, isDownloadOnly: true },
  { label: t('State'), isAnswer: true, value: c => c.state, cell: c => <State connector={c} /> },
  { label: t('Last sync'), value: c => c.last_sync_at, cell: c => formatAgo(c.last_sync_at) },
  {
    label: t('count::Projects'),
    definition: t('Projects that it pulls.'),
    isNumber: true,
    value: c => c.counts.projects,
  },
  {
    label: t('count::Tasks'),
    definition: t('Their tasks after the last sync.'),
    isNumber: true,
    value: c => c.counts.tasks,
  },
  { label: t('To do'), definition: t('Tasks that are still to do.'), isNumber: true, value: c => c.counts.to_do },
];

export function needsAttention(connector: Connector): boolean {
  return connector.error !== null || connector.is_behind || connector.own_work_only;
}

export function Connectors({ query }: { query: Query<Schema<'ConnectorList'>> }): VNode {
  const [editing, setEditing] = useState<{ connector?: Connector }>();
  const [removing, setRemoving] = useState<string>();
  const isAdmin = can('keys');
  const sync = useAction(async (name: string) => {
    await request('post', '/api/v1/connectors/{name}/sync', { path: { name } });
    query.reload();
  });

  function close(): void {
    setEditing(undefined);
    setRemoving(undefined);
    query.reload();
  }

  function buttons(connector: Connector): VNode[] {
    const button = (label: string, onClick: () => void): VNode => rowButton(label, connector.name, onClick);
    // The API rejects changes to a connector that is still in the configuration.
    const canEdit = isAdmin && (connector.origin === 'api' || connector.error?.code === 'not_configured');
    return [
      button(t('Sync'), () => sync.run(connector.name)),
      ...(canEdit
        ? [button(t('Edit'), () => setEditing({ connector })), button(t('Remove'), () => setRemoving(connector.name))]
        : []),
    ];
  }

  return (
    <>
      <Load query={query}>
        {({ connectors }) => (
          <Table
            title={t('Connectors')}
            subtitle={sentences(
              connectors.length === 0 && t('No tool is connected.'),
              t('A connector pulls the history of Label Studio or CVAT, and then keeps polling.'),
              connectors.length === 0 && !isAdmin && t('Ask an admin to connect one.'),
            )}
            actions={
              isAdmin && (
                <button type="button" onClick={() => setEditing({})}>
                  {t('Connect a tool')}
                </button>
              )
            }
            columns={[...COLUMNS, { label: t('Actions'), isActions: true, cell: buttons }]}
            rows={connectors}
            rowKey={connector => connector.name}
            empty={null}
            footer={[<ErrorMessage key="sync" error={sync.error} />, connectors.map(messages)]}
          />
        )}
      </Load>
      {editing && <ConnectDialog {...editing} others={query.data?.connectors ?? []} onClose={close} />}
      {removing && (
        <Confirm
          title={t('Remove {name}?', { name: removing })}
          label={t('Remove')}
          onConfirm={() => request('delete', '/api/v1/connectors/{name}', { path: { name: removing } })}
          onClose={close}
        >
          <p>{t('Pipeline stops polling this tool and deletes its token. The work that it has pulled stays.')}</p>
        </Confirm>
      )}
    </>
  );
}

function State({ connector: { state, progress } }: { connector: Connector }): VNode {
  const [label, tone] = STATES[state] ?? [formatCode(state), 'neutral'];
  return (
    <>
      <Badge tone={tone}>{label}</Badge>
      {state === 'syncing' && progress && progress.total > 0 && (
        <div class="muted small">
          <Progress value={progress.done / progress.total} label={t('Progress of the sync')} />{' '}
          {t(
            '{phase, select, storing {Storing} comparing {Comparing} other {Pulling}} {done, number} of ' +
              '{total, number} {unit, select, days {days} events {events} other {tasks}}',
            progress,
          )}
        </div>
      )}
    </>
  );
}

function messages({ name, error, warnings }: Connector): ComponentChildren {
  return [
    error && (
      <Banner key={error.code} tone="bad">
        <strong>{name}:</strong> <ErrorDetail {...error} />
      </Banner>
    ),
    warnings.map(({ reason, detail }) => (
      <Banner key={detail} tone="warn">
        <strong>{name}:</strong> {codeText('warning', reason) ?? apiText(detail)}
      </Banner>
    )),
  ];
}
