import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import type { Query } from '../api/useQuery';
import { formatAgo, formatDateTime } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { number, state, withErrors } from './Parts';

const INSTANCES: Column<Schema<'InstanceStatus'>>[] = [
  { label: 'Process', value: p => p.name },
  state(
    'State',
    p => (p.is_live ? 'running' : 'not_responding'),
    'Whether it sent a heartbeat in the last 15 seconds.',
  ),
  { label: 'Roles', value: p => p.roles.join(', '), wraps: true },
  { label: 'Address', value: p => p.address },
  { label: 'Version', value: p => p.version, cell: p => p.version.split('+')[0] },
  { label: 'Started', value: p => p.started_at, cell: p => formatDateTime(p.started_at) },
  { label: 'Last seen', value: p => p.seen_at, cell: p => formatAgo(p.seen_at) },
];

const ENGINES: Column<Schema<'EngineStatus'>>[] = [
  { label: 'Engine', value: e => e.address },
  state('State', e => e.state, "The result of this Ingest's last probe."),
  {
    label: 'Source',
    value: e => e.source,
    definition: 'How Ingest found it. An unlisted engine has just left its source.',
  },
  number('Weight', e => e.weight, 'Its relative share of the requests. Only WeightedRoundRobin uses it.'),
  number('Pending', e => e.pending, "This Ingest's requests that are waiting for its response."),
  number('Responses', e => e.responses, 'The requests that it has responded to since this Ingest found it.'),
];

export function Instances({ query }: { query: Query<Schema<'InstanceList'>> }): VNode {
  return (
    <Load query={query}>
      {({ instances, engines, strategy }) => (
        <>
          <Table
            title="Instances"
            columns={INSTANCES}
            rows={instances ?? []}
            empty={
              <Empty title={instances ? 'No process has registered yet' : 'PostgreSQL is unavailable'}>
                Processes register in PostgreSQL. This page refreshes itself.
              </Empty>
            }
            footer={
              instances?.every(({ roles }) => roles.includes('ingest')) && (
                <p>
                  No processor is reporting. Start one with <code>pipeline process</code>.
                </p>
              )
            }
          />
          <Table
            title="Analysis engines"
            subtitle={engines.length > 0 && `This Ingest chooses among them with the strategy ${strategy}.`}
            columns={withErrors(ENGINES, engines)}
            rows={engines}
            empty={
              <Empty title="This Ingest has found no engine">
                To run analyses, start a processor with the role <code>engine</code> or <code>analysis</code>.
              </Empty>
            }
          />
        </>
      )}
    </Load>
  );
}
