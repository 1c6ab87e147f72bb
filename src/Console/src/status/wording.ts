// Says in plain words what a problem's cause and effect are.
import { t } from '../i18n/messages';
import { formatCode } from '../ui/format';
import { consumerOf, countDeadLetters, type Overview, type Problem, serverName } from './names';

export interface Wording {
  cause: string;
  effect?: string;
  /** What still works, and what happens next. */
  explanation?: string;
}

export function waitingEvents(n?: number | null): string {
  if (n == null) return t('New events have to wait.');
  return n ? t('{n, plural, one {# event is} other {# events are}} waiting.', { n }) : t('No event is waiting yet.');
}

const KEPT_IN_KAFKA = t(
  'Nothing is lost: they stay in Kafka and are stored afterwards. Until then, reports lack them.',
);
const NOT_ACCEPTED = t('No events are accepted.');
const RESEND = t('Senders get an error and must send their events again. The browser tracker does that by itself.');

/** The effect when a server or a consumer doesn't work. */
function effectOf(subject: string, overview: Overview): Omit<Wording, 'cause'> {
  switch (subject) {
    case 'kafka':
      return { effect: NOT_ACCEPTED, explanation: RESEND };
    case 'influxdb':
    case 'events-influx':
      return {
        effect: waitingEvents(consumerOf(overview, 'events-influx')?.lag),
        explanation: t(
          'Events still reach PostgreSQL, so reports are right. Dashboards that use InfluxDB fall behind.',
        ),
      };
    case 'rabbitmq':
    case 'failures':
      return {
        effect: t('Retries are on hold.'),
        explanation: t('Events are still stored. Failed analysis jobs wait, and dead letters stay in PostgreSQL.'),
      };
    case 'analysis':
    case 'results-postgres':
      return {
        effect: t("Analysis jobs don't finish."),
        explanation: t('Events are still stored. Schedules get no results, so they raise no new alerts.'),
      };
    case 'postgres_replica':
      return { effect: t('Reports use the primary.') };
  }
  const n = overview.events_waiting;
  // While PostgreSQL is down, the number is an estimate.
  const isEstimate = !!n && overview.state === 'unknown';
  return {
    effect: isEstimate
      ? t('About {n, plural, one {# event is} other {# events are}} waiting.', { n })
      : waitingEvents(n),
    explanation: KEPT_IN_KAFKA,
  };
}

function deadLetters(overview: Overview): { count: string; explanation: string } {
  return {
    count: t("{n, plural, one {# record} other {# records}} couldn't be processed.", { n: countDeadLetters(overview) }),
    explanation: t(
      'They are kept as dead letters, which you can correct and send again. Most common reason: {reason}.',
      {
        reason: formatCode(overview.dead_letters?.[0]?.reason ?? ''),
      },
    ),
  };
}

export function describeProblem({ cause, subject, findings }: Problem, overview: Overview): Wording {
  const stops = (text: string): Wording => ({ cause: text, ...effectOf(subject, overview) });
  const [server, consumer] = [serverName(subject), subject];
  switch (cause) {
    case 'server_down':
      return stops(t('{server} is down.', { server }));
    case 'server_failing':
      return stops(t('Requests to {server} are failing.', { server }));
    case 'processors_down':
      return overview.processors?.some(processor => processor.is_live)
        ? { cause: t("A processor isn't running."), ...effectOf(stoppedConsumer(overview), overview) }
        : stops(t('No processor is running.'));
    case 'partition_stopped':
      return stops(t('The consumer {consumer} has stopped and needs an operator.', { consumer }));
    case 'paused':
      return stops(t('An operator has paused the consumer {consumer}.', { consumer }));
    case 'consumer_failing':
      return stops(t('The consumer {consumer} is failing.', { consumer }));
    case 'role_missing':
      return stops(t('No processor has the role {role}.', { role: subject }));
    case 'open_transaction':
      return stops(t('A producer has left a Kafka transaction open.'));
    case 'topic_missing':
      return {
        cause: t('The Kafka topic {topic} is missing or denied.', { topic: subject }),
        effect: subject === overview.topics[0]?.topic ? NOT_ACCEPTED : t("Its records can't be processed."),
      };
    case 'backlog_full':
      return { cause: t('The backlog in Kafka is full.'), effect: t('New events are rejected.'), explanation: RESEND };
    case 'records_lost':
      return { cause: t('Kafka has lost records.'), effect: t('Some accepted events or jobs may be missing.') };
    case 'dead_letter_flood': {
      const { count, explanation } = deadLetters(overview);
      return {
        cause: t('Tenant {tenant} is sending invalid events.', { tenant: subject }),
        effect: count,
        explanation,
      };
    }
    case 'dead_letters': {
      const { count, explanation } = deadLetters(overview);
      return { cause: count, explanation };
    }
    case 'traffic_rule':
      return {
        cause: t('Traffic rule {id} is active.', { id: subject }),
        effect: t("The events it matches aren't stored."),
      };
    case 'engine_down':
      return { cause: t('An analysis engine is down.'), effect: t('Analyses may fail.') };
    case 'alerts_undelivered':
      return { cause: t("Alertmanager doesn't take alerts."), effect: t('No notifications are sent.') };
    case 'schedule_failing':
      return { cause: t('The schedule {name} is failing.', { name: subject }), effect: t('It raises no new alerts.') };
    case 'connector':
      return { cause: t('A connector has a problem.'), effect: t('Work from its tool may be missing.') };
    default:
      return {
        cause: t('{host} needs attention.', { host: hostName(findings[0]) }),
        explanation: findings[0]?.finding,
      };
  }
}

function stoppedConsumer({ consumers }: Overview): string {
  // A processor without consumers runs analyses or schedules.
  return consumers.find(({ state }) => state === 'not_running')?.consumer ?? 'analysis';
}

export function hostName(finding?: Problem['findings'][number]): string {
  if (finding?.processor) return t('Processor {name}', { name: finding.processor });
  return finding?.host === 'processors'
    ? t('A processor')
    : finding?.host === 'instances'
      ? 'Pipeline'
      : serverName(finding?.host ?? '');
}
