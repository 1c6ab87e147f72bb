import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { type Column, Table } from '../ui/Table';
import { number, state, withErrors } from './columns';
import { type Overview, serverName } from './names';

const PARTITIONS = t('Partitions');
const RATE = t('Per second');
const LAG = t('status::Lag');

const TOPICS: Column<Schema<'TopicStatus'>>[] = [
  { label: t('Topic'), value: row => row.topic },
  number(PARTITIONS, row => row.partitions, t('The parts of the topic, which consumers read in parallel.')),
  number(RATE, row => row.rate_per_s, t('Records appended per second, over about 10 seconds.'), 1),
  number(LAG, row => row.lag, t('Records that its slowest consumer has not processed yet.')),
];

const CONSUMERS: Column<Schema<'ConsumerStatus'>>[] = [
  { label: t('Consumer'), value: row => row.consumer },
  state(row => row.state, t('The worst state of its partitions.')),
  number(PARTITIONS, row => row.partitions, t('The partitions that are assigned to it.')),
  number(RATE, row => row.rate_per_s, t('Records processed per second, over about 10 seconds.'), 1),
  number(LAG, row => row.lag, t('Records in Kafka that it has not processed yet.')),
];

const SERVERS: Column<Schema<'StoreStatus'>>[] = [
  { label: t('Server'), value: row => serverName(row.store) },
  state(row => (row.is_available ? 'available' : 'down'), t('Whether it responds to every host.')),
  state(
    row => row.breaker,
    t('After repeated failures, the circuit breaker opens and processors pause their calls.'),
    t('Breaker'),
  ),
  number(t('Latency (ms)'), row => row.latency_ms, t("The duration of the slowest host's last probe."), 1),
];

export function Topics({ overview }: { overview: Overview }): VNode {
  return <Table title={t('Topics')} columns={TOPICS} rows={overview.topics} empty={null} />;
}

export function Consumers({ overview: { consumers } }: { overview: Overview }): VNode {
  return <Table title={t('Consumers')} columns={withErrors(CONSUMERS, consumers)} rows={consumers} empty={null} />;
}

export function Servers({ overview: { stores } }: { overview: Overview }): VNode {
  return <Table title={t('Servers')} columns={withErrors(SERVERS, stores)} rows={stores} empty={null} />;
}
