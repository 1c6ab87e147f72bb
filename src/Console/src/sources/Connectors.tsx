import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { can } from '../api/identity';
import { useAction } from '../api/useAction';
import type { Query } from '../api/useQuery';
import { Confirm } from '../ui/Confirm';
import { formatAgo, formatCode, formatNumber } from '../ui/format';
import { Badge, Banner, Empty, ErrorMessage, Load, type Tone } from '../ui/Messages';
import { Progress } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { ConnectDialog, TOOLS } from './ConnectDialog';

type Connector = Schema<'ConnectorStatus'>;

const STATES: Record<string, [label: string, tone: Tone]> = {
  ok: ['Up to date', 'good'],
  waiting: ['Waiting to sync', 'accent'],
  syncing: ['Syncing', 'accent'],
  behind: ['Behind', 'warn'],
  failing: ['Failing', 'bad'],
};

const COLUMNS: Column<Connector>[] = [
  {
    label: 'Connector',
    value: c => c.name,
    cell: c => (
      <>
        <div class="strong">{c.name}</div>
        <bdi class="muted small">{`${TOOLS[c.kind]?.title ?? c.kind} at ${c.url}`}</bdi>
      </>
    ),
  },
  { label: 'Address', value: c => c.url, isDownloadOnly: true },
  { label: 'State', value: c => c.state, cell: c => <State connector={c} /> },
  { label: 'Last sync', value: c => c.last_sync_at, cell: c => formatAgo(c.last_sync_at) },
  { label: 'Projects', definition: 'Projects that it pulls.', isNumber: true, value: c => c.counts.projects },
  { label: 'Tasks', definition: 'Their tasks after the last sync.', isNumber: true, value: c => c.counts.tasks },
  { label: 'To do', definition: 'Tasks that are still to do.', isNumber: true, value: c => c.counts.to_do },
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
    const button = (label: string, onClick: () => void): VNode => (
      <button type="button" class="quiet" aria-label={`${label} ${connector.name}`} onClick={onClick}>
        {label}
      </button>
    );
    // The API rejects changes to a connector that is still in the configuration.
    const canEdit = isAdmin && (connector.origin === 'api' || connector.error?.code === 'not_configured');
    return [
      button('Sync', () => sync.run(connector.name)),
      ...(canEdit
        ? [button('Edit', () => setEditing({ connector })), button('Remove', () => setRemoving(connector.name))]
        : []),
    ];
  }

  return (
    <>
      <Load query={query}>
        {({ connectors }) => (
          <Table
            title="Connectors"
            subtitle="A connector pulls the history of Label Studio or CVAT, and then keeps polling."
            actions={
              isAdmin && (
                <button type="button" class="primary" onClick={() => setEditing({})}>
                  Connect a tool
                </button>
              )
            }
            columns={[...COLUMNS, { label: 'Actions', isNumber: true, cell: buttons }]}
            rows={connectors}
            empty={
              <Empty title="No tool is connected">
                {isAdmin ? "To connect one, you need the tool's address and a token." : 'Ask an admin to connect one.'}
              </Empty>
            }
            footer={[<ErrorMessage key="sync" error={sync.error} />, connectors.map(messages)]}
          />
        )}
      </Load>
      {editing && <ConnectDialog {...editing} others={query.data?.connectors ?? []} onClose={close} />}
      {removing && (
        <Confirm
          title={`Remove ${removing}?`}
          label="Remove"
          onConfirm={() => request('delete', '/api/v1/connectors/{name}', { path: { name: removing } })}
          onClose={close}
        >
          <p>Pipeline stops polling this tool and deletes its token. The work that it has pulled stays.</p>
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
          <Progress value={progress.done / progress.total} label="Progress of the sync" />
          {` ${formatCode(progress.phase)} ${formatNumber(progress.done)} of ${formatNumber(progress.total)} ${progress.unit}`}
        </div>
      )}
    </>
  );
}

function messages({ name, error, warnings }: Connector): VNode[] {
  return [...(error ? [error] : []), ...warnings].map(message => (
    <Banner key={message.detail} tone={message === error ? 'bad' : 'warn'}>
      <strong>{name}:</strong> {message.detail}
    </Banner>
  ));
}
