// The parts of the picture and their connections, derived from the overview.
import { t } from '../i18n/messages';
import { consumerOf, countDeadLetters, type Overview, type Problem, serverName } from './names';

export type PartId =
  | 'ingest'
  | 'producers'
  | 'requests'
  | 'kafka'
  | 'events-topic'
  | 'jobs-topic'
  | 'processors'
  | 'events-postgres'
  | 'events-influx'
  | 'analysis'
  | 'postgres'
  | 'influxdb'
  | 'rabbitmq';

export interface Part {
  title: string;
  detail?: string;
  /** A code for `describeState`. Senders and topics have none. */
  state?: string;
  /** What has piled up here. */
  note?: string | false;
  deadLetters?: number;
}

export interface Connection {
  from: PartId;
  to: PartId;
  rate?: number | null;
  /** Undefined where nothing can wait, and null if the number is unknown. */
  waiting?: number | null;
  state: 'open' | 'blocked' | 'absent';
}

const STORE_OF: Partial<Record<PartId, PartId>> = { 'events-postgres': 'postgres', 'events-influx': 'influxdb' };

const BLOCKING = ['down', 'failing', 'paused', 'stopped', 'not_running', 'rejecting'];

/** The part in which a problem's cause lies. */
export function partOf({ cause, subject }: Problem): PartId | undefined {
  const subjects: Record<string, PartId> = {
    kafka: 'kafka',
    postgres: 'postgres',
    postgres_replica: 'postgres',
    influxdb: 'influxdb',
    rabbitmq: 'rabbitmq',
    'events-postgres': 'events-postgres',
    'events-influx': 'events-influx',
    analysis: 'analysis',
    'results-postgres': 'analysis',
    mapping: 'processors',
    failures: 'processors',
  };
  const causes: Record<string, PartId> = {
    topic_missing: 'kafka',
    open_transaction: 'kafka',
    records_lost: 'kafka',
    under_replicated: 'kafka',
    backlog_full: 'ingest',
    batches_waiting: 'ingest',
    processors_down: 'processors',
    dead_letter_flood: 'events-postgres',
    engine_down: 'analysis',
  };
  return causes[cause] ?? (Object.hasOwn(subjects, subject) ? subjects[subject] : undefined);
}

export function describeParts(overview: Overview): Record<PartId, Part> {
  const live = overview.processors?.filter(processor => processor.is_live).length;
  const causeIn = (id: PartId): string | undefined =>
    overview.problems.find(problem => problem.is_critical && partOf(problem) === id)?.cause;

  // Only processors know whether some servers are configured.
  const server = (id: PartId): string => {
    const store = overview.stores.find(({ store }) => store === id);
    if (causeIn(id)) return { server_down: 'down', server_failing: 'failing' }[`${causeIn(id)}`] ?? 'faulty';
    if (store) return store.is_available ? 'available' : 'down';
    return live ? 'absent' : 'unknown';
  };
  // A consumer reports "running" during each new attempt to write.
  const isHeldUp = (id: PartId): boolean => {
    const store = STORE_OF[id];
    return !!store && ['down', 'failing'].includes(server(store)) && consumerOf(overview, id)?.lag !== 0;
  };
  const consumer = (id: PartId, names: string[] = [id]): Pick<Part, 'state' | 'deadLetters'> => {
    const states = names.flatMap(name => consumerOf(overview, name)?.state ?? []);
    const ofCause = { dead_letter_flood: 'flooded', role_missing: 'not_running', consumer_failing: 'failing' }[
      `${causeIn(id)}`
    ];
    const mayBeAbsent = id === 'events-influx' && server('influxdb') === 'unknown';
    const missing = live ? 'absent' : live === undefined || mayBeAbsent ? 'unknown' : 'not_running';
    const ofStore = states.length > 0 && isHeldUp(id) ? 'waiting' : undefined;
    const state = states.find(state => state !== 'running') ?? ofCause ?? ofStore ?? states[0] ?? missing;
    return {
      state: server('kafka') === 'down' && ['running', 'acquiring'].includes(state) ? 'disconnected' : state,
      deadLetters: countDeadLetters(overview, names),
    };
  };
  const results = consumerOf(overview, 'results-postgres')?.lag;
  const retries = overview.rabbitmq?.retries;

  return {
    ingest: {
      title: t('Browsers and tools'),
      detail: t('HTTP, through Ingest'),
      state: causeIn('ingest') && 'rejecting',
    },
    producers: { title: t('Back ends'), detail: t('Kafka producers') },
    requests: { title: t('Analysis requests'), detail: t('Clients and schedules') },
    kafka: { title: serverName('kafka'), state: server('kafka') },
    'events-topic': { title: t('Events'), detail: overview.topics[0]?.topic },
    'jobs-topic': { title: t('Analysis jobs'), detail: overview.requests_topic },
    processors: {
      title: t('Processors'),
      // A green state here would contradict a consumer that is broken.
      state: live === undefined ? 'unknown' : causeIn('processors') && (live ? 'faulty' : 'down'),
      detail: live ? t('{n, plural, one {# process} other {# processes}}', { n: live }) : undefined,
    },
    'events-postgres': { title: t('Store events'), detail: 'events-postgres', ...consumer('events-postgres') },
    'events-influx': { title: t('Write points'), detail: 'events-influx', ...consumer('events-influx') },
    analysis: {
      title: t('Run analyses'),
      detail: 'analysis',
      note: !!results && t('{n, plural, one {# result} other {# results}} to store', { n: results }),
      ...consumer('analysis', ['analysis', 'results-postgres']),
    },
    postgres: { title: serverName('postgres'), detail: t('Events and statistics'), state: server('postgres') },
    influxdb: { title: serverName('influxdb'), detail: t('Time series'), state: server('influxdb') },
    rabbitmq: {
      title: serverName('rabbitmq'),
      detail: t('Retries of failed jobs'),
      state: server('rabbitmq'),
      note: !!retries && t('{n, plural, one {# job} other {# jobs}} to retry', { n: retries }),
    },
  };
}

export function describeConnections(overview: Overview, parts: Record<PartId, Part>): Connection[] {
  const connect = (from: PartId, to: PartId, rate?: number | null, waiting?: number | null): Connection => {
    const ends = [from, to].map(id => parts[id.endsWith('-topic') ? 'kafka' : id].state ?? '');
    // A consumer also advances over records that it doesn't write, so its rate says nothing about a store that is down.
    const isBlocked = parts[to].state === 'down' || (!rate && ends.some(end => BLOCKING.includes(end)));
    return { from, to, rate, waiting, state: ends.includes('absent') ? 'absent' : isBlocked ? 'blocked' : 'open' };
  };
  const { accepted_per_s: accepted, topics, rabbitmq } = overview;
  const appended = topics[0]?.rate_per_s;
  const [postgres, influx, analysis] = ['events-postgres', 'events-influx', 'analysis'].map(name =>
    consumerOf(overview, name),
  );
  return [
    connect('ingest', 'events-topic', accepted),
    connect(
      'producers',
      'events-topic',
      appended == null || accepted == null ? null : Math.max(0, appended - accepted),
    ),
    connect('requests', 'jobs-topic', topics.find(({ topic }) => topic === overview.requests_topic)?.rate_per_s),
    connect('events-topic', 'events-postgres', postgres?.rate_per_s, overview.events_waiting),
    connect('events-topic', 'events-influx', influx?.rate_per_s, influx?.lag ?? null),
    connect('jobs-topic', 'analysis', analysis?.rate_per_s, analysis?.lag ?? null),
    connect('events-postgres', 'postgres', postgres?.rate_per_s),
    connect('events-influx', 'influxdb', influx?.rate_per_s),
    connect('processors', 'rabbitmq', rabbitmq?.rate_per_s, rabbitmq?.waiting ?? null),
  ];
}
