import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { formatCode, formatNumber, NONE } from '../ui/format';
import { Badge, Empty, type Tone } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

const SERVERS: Record<string, string> = { postgres: 'PostgreSQL', influxdb: 'InfluxDB', rabbitmq: 'RabbitMQ' };

export const serverName = (code: string): string => SERVERS[code] ?? formatCode(code);

const TONES: Record<string, Tone> = {
  running: 'good',
  available: 'good',
  ready: 'good',
  closed: 'neutral',
  unknown: 'neutral',
  acquiring: 'warn',
  paused: 'warn',
  retrying: 'warn',
  half_open: 'warn',
  not_ready: 'warn',
};

export function state<Row>(label: string, codeOf: (row: Row) => string | null, definition?: string): Column<Row> {
  const cell = (row: Row): VNode | string => {
    const code = codeOf(row);
    return code ? <Badge tone={TONES[code] ?? 'bad'}>{formatCode(code)}</Badge> : NONE;
  };
  return { label, definition, value: codeOf, cell, isAnswer: label === 'State' };
}

export function number<Row>(
  label: string,
  value: (row: Row) => number | null,
  definition: string,
  digits = 0,
): Column<Row> {
  return { label, definition, value, isNumber: true, cell: row => formatNumber(value(row), digits) };
}

/** The column of errors appears only while there is one. */
export function withErrors<Row extends { error: string | null }>(columns: Column<Row>[], rows: Row[]): Column<Row>[] {
  return [...columns, { label: 'Error', value: r => r.error, wraps: true, isDownloadOnly: !rows.some(r => r.error) }];
}

const TOPICS: Column<Schema<'TopicStatus'>>[] = [
  { label: 'Topic', value: t => t.topic },
  number('Partitions', t => t.partitions, 'The parts of the topic, which consumers read in parallel.'),
  number('Per second', t => t.rate_per_s, 'Records appended per second, over about 10 seconds.', 1),
  number('Lag', t => t.lag, 'Records that its slowest consumer has not processed yet.'),
];

const CONSUMERS: Column<Schema<'ConsumerStatus'>>[] = [
  { label: 'Consumer', value: c => c.consumer },
  state('State', c => (c.state === 'waiting' ? 'retrying' : c.state), 'The worst state of its partitions.'),
  number('Partitions', c => c.partitions, 'The partitions that are assigned to it.'),
  number('Per second', c => c.rate_per_s, 'Records processed per second, over about 10 seconds.', 1),
  number('Lag', c => c.lag, 'Records in Kafka that it has not processed yet.'),
];

const STORES: Column<Schema<'StoreStatus'>>[] = [
  { label: 'Store', value: s => serverName(s.store) },
  state('State', s => (s.is_available ? 'available' : 'unavailable'), 'Whether it responds to every host.'),
  state(
    'Breaker',
    s => s.breaker,
    'After repeated failures, the circuit breaker opens and processors pause their calls.',
  ),
  number('Latency (ms)', s => s.latency_ms, "The duration of the slowest host's last probe.", 1),
  number('Per second', s => s.rate_per_s, 'Events written per second, over about 10 seconds.', 1),
  number('Lag', s => s.lag, 'Events that wait to be written to it.'),
];

export function Parts({ status }: { status: Schema<'PipelineStatus'> }): VNode {
  const { topics, consumers, stores } = status;
  const starting = <Empty title="Ingest is starting">This page refreshes itself.</Empty>;
  return (
    <>
      <Table title="Consumers" columns={withErrors(CONSUMERS, consumers)} rows={consumers} empty={starting} />
      <Table title="Stores" columns={withErrors(STORES, stores)} rows={stores} empty={starting} />
      <Table title="Topics" columns={TOPICS} rows={topics} empty={starting} />
    </>
  );
}
