import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { formatAgo, formatDateTime } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { number, state, withErrors } from './columns';

const REFRESH_MS = 5000;

const INSTANCES: Column<Schema<'InstanceStatus'>>[] = [
  { label: t('Process'), value: p => p.name },
  state(p => (p.is_live ? 'running' : 'not_responding'), t('Whether it sent a heartbeat in the last 15 seconds.')),
  { label: t('Roles'), value: p => p.roles.join(', '), wraps: true },
  { label: t('Address'), value: p => p.address },
  { label: t('Version'), value: p => p.version, cell: p => p.version.split('+')[0] },
  { label: t('process::Started'), value: p => p.started_at, cell: p => formatDateTime(p.started_at) },
  { label: t('process::Last seen'), value: p => p.seen_at, cell: p => formatAgo(p.seen_at) },
];

const ENGINES: Column<Schema<'EngineStatus'>>[] = [
  { label: t('Engine'), value: e => e.address },
  state(e => e.state, t("The result of this Ingest's last probe. An engine that isn't ready still responds.")),
  {
    label: t('Source'),
    value: e => e.source,
    definition: t('How Ingest found it. An unlisted engine has just left its source.'),
  },
  number(t('Weight'), e => e.weight, t('Its relative share of the requests. Only WeightedRoundRobin uses it.')),
  number(t('engine::Pending'), e => e.pending, t("This Ingest's requests that are waiting for its response.")),
  number(t('Responses'), e => e.responses, t('The requests that it has responded to since this Ingest found it.')),
];

export function Instances(): VNode {
  return (
    <Load query={useQuery('/api/v1/ops/instances', {}, REFRESH_MS)}>
      {({ instances }) => (
        <Table
          title={t('Instances')}
          columns={INSTANCES}
          rows={instances ?? []}
          empty={
            <Empty title={instances ? t('No process has registered yet') : t('PostgreSQL is unavailable')}>
              {t('Processes register in PostgreSQL. This page refreshes itself.')}
            </Empty>
          }
        />
      )}
    </Load>
  );
}

export function Engines(): VNode {
  return (
    <Load query={useQuery('/api/v1/ops/instances', {}, REFRESH_MS)}>
      {({ engines, strategy }) => (
        <Table
          title={t('Analysis engines')}
          subtitle={
            engines.length > 1 && t('This Ingest chooses among them with the strategy {strategy}.', { strategy })
          }
          columns={withErrors(ENGINES, engines)}
          rows={engines}
          empty={
            <Empty title={t('This Ingest has found no engine')}>
              {t('To run analyses, start a processor with the role engine or analysis.')}
            </Empty>
          }
        />
      )}
    </Load>
  );
}
