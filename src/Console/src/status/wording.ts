// Says in plain words what a problem's cause and effect are.
import { t } from '../i18n/messages';
import { formatCode, sentences } from '../ui/format';
import { consumerOf, countDeadLetters, type Overview, type Problem, serverName } from './names';

export interface Wording {
  cause: string;
  effect?: string;
  /** What still works, and what happens next. */
  explanation?: string;
}

export function waitingEvents(n?: number | null): string {
  if (n == null) return t('New events have to wait.');
  return n ? t('{n, plural, one {# event is} other {# events are}} waiting.', { n }) : t('No events are waiting yet.');
}

const NOT_ACCEPTED = t('No events are accepted.');
const RESEND = t('Senders get an error and must send their events again. The browser tracker does that by itself.');

type Effect = Omit<Wording, 'cause'>;

/** The effect when a server or a role doesn't work. */
function effectOf(subject: string, overview: Overview): Effect {
  const isStoring = overview.state === 'stored' || overview.state === 'storing';
  const aside = (effect: string, explanation?: string): Effect => ({
    effect,
    explanation: sentences(
      isStoring ? t('Events still reach PostgreSQL.') : t('PostgreSQL is behind too.'),
      explanation,
    ),
  });
  switch (subject) {
    case 'influxdb':
    case 'events-influx':
      return aside(
        waitingEvents(consumerOf(overview, 'events-influx')?.lag),
        t('Dashboards that use InfluxDB fall behind, and catch up afterwards.'),
      );
    case 'rabbitmq':
    case 'failures':
      return aside(t('Retries are on hold.'), t('Failed analysis jobs wait, and dead letters stay in PostgreSQL.'));
    case 'analysis':
    case 'results-postgres':
      return aside(t("Analysis jobs don't finish."), t('Schedules get no results, so they raise no new alerts.'));
    case 'mapping':
      return aside(t('Records of mapped topics wait in Kafka.'));
    case 'schedules':
      return aside(t("Schedules don't run, so they raise no new alerts."));
    case 'engine':
      return aside(t('Analyses may fail.'));
    default:
      return eventsNotStored(overview);
  }
}

function eventsNotStored({ events_waiting: n, state, problems, processors }: Overview): Effect {
  const has = (cause: string): boolean => problems.some(problem => problem.cause === cause);
  if (has('backlog_full'))
    return { effect: t('The backlog is full, so new events are rejected.'), explanation: RESEND };
  // While PostgreSQL is down, the number is an estimate.
  const isEstimate = !!n && state === 'unknown';
  const isSafe = !has('records_lost') && !has('partition_stopped');
  return {
    effect: isEstimate
      ? t('About {n, plural, one {# event is} other {# events are}} waiting.', { n })
      : waitingEvents(n),
    explanation: sentences(
      isSafe && t('They stay in Kafka and are stored afterwards.'),
      processors
        ? t('Reports lack the waiting events.')
        : t("Reports are unavailable, and so is the processors' state, which they report through PostgreSQL."),
    ),
  };
}

function deadLetters(overview: Overview): { count: string; explanation: string } {
  return {
    count: t("{n, plural, one {# record} other {# records}} couldn't be processed.", { n: countDeadLetters(overview) }),
    explanation: t(
      'The failed records are kept as dead letters, which you can correct and send again. ' +
        'Most common reason: {reason}.',
      {
        reason: formatCode(overview.dead_letters?.[0]?.reason ?? ''),
      },
    ),
  };
}

export function describeProblem({ cause, subject, findings }: Problem, overview: Overview): Wording {
  const stops = (text: string): Wording => ({ cause: text, ...effectOf(subject, overview) });
  const [server, consumer] = [serverName(subject), subject];
  const affectsIngest = findings.some(({ host }) => host === 'ingest');
  if (subject === 'postgres_replica')
    return { cause: t("The read replica can't be used."), effect: t('Reports use the primary.') };
  if (subject === 'kafka' && cause === 'server_down')
    return affectsIngest
      ? { cause: t('{server} is down.', { server }), effect: NOT_ACCEPTED, explanation: RESEND }
      : stops(t("A processor can't reach Kafka."));
  switch (cause) {
    case 'server_down':
      return stops(t('{server} is down.', { server }));
    case 'server_failing':
      return stops(t('Requests to {server} are failing.', { server }));
    case 'processors_down':
      return stops(
        overview.processors?.some(p => p.is_live) ? t("A processor isn't running.") : t('No processor is running.'),
      );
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
        effect:
          affectsIngest && subject === overview.topics[0]?.topic ? NOT_ACCEPTED : t("Its records can't be processed."),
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
        effect: t("Some or all of the events it matches aren't stored."),
      };
    case 'engine_down':
      return { cause: t('An analysis engine is down.'), effect: t('Analyses may fail.') };
    case 'alerts_undelivered':
      return { cause: t("Alerts can't be sent to Alertmanager."), effect: t('No notifications are sent.') };
    case 'schedule_failing':
      return { cause: t('The schedule {name} is failing.', { name: subject }), effect: t('It raises no new alerts.') };
    case 'connector':
      return { cause: t('A connector has a problem.'), effect: t('Work from its tool may be missing.') };
    default:
      return {
        cause: t('{host} needs attention.', { host: hostName(findings[0]) }),
        explanation: `${hostName(findings[0])}: ${findings[0]?.finding}.`,
      };
  }
}

export function hostName(finding?: Problem['findings'][number]): string {
  if (finding?.processor) return t('Processor {name}', { name: finding.processor });
  return finding?.host === 'processors'
    ? t('A processor')
    : finding?.host === 'instances'
      ? 'Pipeline'
      : serverName(finding?.host ?? '');
}
