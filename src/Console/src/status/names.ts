import type { Schema } from '../api/client';
import { t } from '../i18n/messages';
import { pageUrl, param } from '../shell/location';
import { formatCode } from '../ui/format';
import type { Tone } from '../ui/Messages';

export type Overview = Schema<'PipelineOverview'>;
export type Problem = Schema<'PipelineProblem'>;

// Not translated: names of products.
const SERVERS: Record<string, string> = { postgres: 'PostgreSQL', influxdb: 'InfluxDB', rabbitmq: 'RabbitMQ' };

export const serverName = (code: string): string => SERVERS[code] ?? formatCode(code);

/** The states of consumers, servers, circuit breakers and engines. */
const STATES: Record<string, [label: string, tone: Tone]> = {
  running: [t('state::Running'), 'good'],
  available: [t('state::Available'), 'good'],
  ready: [t('state::Ready'), 'good'],
  closed: [t('breaker::Closed'), 'neutral'],
  absent: [t('state::Not set up'), 'neutral'],
  unknown: [t('state::Unknown'), 'neutral'],
  acquiring: [t('state::Starting'), 'warn'],
  disconnected: [t('state::Waiting for Kafka'), 'neutral'],
  waiting: [t('state::Retrying'), 'warn'],
  half_open: [t('breaker::Half open'), 'warn'],
  not_ready: [t('state::Not ready'), 'warn'],
  paused: [t('state::Paused'), 'bad'],
  stopped: [t('state::Stopped'), 'bad'],
  not_running: [t('state::Not running'), 'bad'],
  not_responding: [t('state::Not responding'), 'bad'],
  down: [t('state::Down'), 'bad'],
  failing: [t('state::Failing'), 'bad'],
  faulty: [t('state::Needs attention'), 'bad'],
  flooded: [t('state::Flooded'), 'bad'],
  rejecting: [t('state::Rejecting events'), 'bad'],
  open: [t('breaker::Open'), 'bad'],
};

export const describeState = (code: string): [label: string, tone: Tone] => STATES[code] ?? [formatCode(code), 'bad'];

export const consumerOf = (overview: Overview, name: string): Schema<'ConsumerStatus'> | undefined =>
  overview.consumers.find(({ consumer }) => consumer === name);

export function countDeadLetters(overview: Overview, consumers?: string[]): number {
  const counts = overview.dead_letters?.filter(({ consumer }) => consumers?.includes(consumer) ?? true) ?? [];
  return counts.reduce((sum, { count }) => sum + count, 0);
}

/** Status counts the records of all tenants, so its links must not keep a selected one. */
export function allTenantsUrl(page: string): string {
  return pageUrl(page, param('tenant') ? { tenant: null, project: null } : {});
}
