import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { formatCode } from '../ui/format';
import { Badge, Banner, Empty, ErrorMessage, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { REFRESH_MS } from './states';

type Engine = Schema<'EngineReportOfEngineState'>;

const count = (label: string, definition: string, value: Column<Engine>['value']): Column<Engine> => ({
  label,
  definition,
  value,
  isNumber: true,
});

const ENGINE_COLUMNS: Column<Engine>[] = [
  { label: 'Engine', value: engine => engine.address },
  {
    label: 'State',
    isAnswer: true,
    value: engine => engine.error ?? 'Online',
    cell: ({ state }) => <Badge tone={state ? 'good' : 'bad'}>{state ? 'Online' : 'Offline'}</Badge>,
  },
  { label: 'Python', value: ({ state }) => state && formatCode(state.python.status) },
  count('Running', 'Analyses that are running now, including those that are not jobs.', e => e.state?.running),
  count('Python workers', 'Python processes of this engine.', e => e.state?.workers.living),
  count('Idle', 'Python workers that have nothing to do.', e => e.state?.workers.idle),
  count('Waiting', 'Analyses that are waiting for a Python worker.', e => e.state?.workers.waiting),
];

const QUEUE_COLUMNS: Column<[string, number]>[] = [
  { label: 'Queue', value: ([name]) => name },
  { label: 'Messages', definition: 'Waiting in RabbitMQ at the last poll.', isNumber: true, value: ([, n]) => n },
];

export function Workers(): VNode {
  const workers = useQuery('/api/v1/ops/workers', {}, REFRESH_MS);
  return (
    <Load query={workers}>
      {({ engines }) => (
        <Table
          title="Workers"
          columns={ENGINE_COLUMNS}
          rows={engines}
          empty={
            <Empty title="Ingest knows no engine">
              To run analyses, start a processor with the role <code>engine</code> or <code>analysis</code>.
            </Empty>
          }
          footer={[...new Set(engines.flatMap(problemsOf))].map(problem => (
            <Banner key={problem} tone="warn">
              {problem}
            </Banner>
          ))}
        />
      )}
    </Load>
  );
}

export function Queues(): VNode {
  const queues = useQuery('/api/v1/ops/queues', {}, REFRESH_MS);
  // Engines share the queues, so several may report the same one.
  const messages = [...new Map(queues.data?.engines.flatMap(engine => Object.entries(engine.state?.rabbitmq ?? {})))];
  return (
    <>
      <ErrorMessage error={queues.error} onRetry={queues.reload} />
      {messages.length > 0 && <Table title="Queues" columns={QUEUE_COLUMNS} rows={messages} empty={null} />}
    </>
  );
}

function problemsOf({ address, state, error }: Engine): string[] {
  if (!state) return [`${address} isn't responding: ${error}`];
  const files = state.refused_files.map(({ file, reason }) => `The algorithm file ${file} can't be loaded: ${reason}`);
  return state.python.status === 'unavailable' ? [`Python is unavailable: ${state.python.reason}`, ...files] : files;
}
