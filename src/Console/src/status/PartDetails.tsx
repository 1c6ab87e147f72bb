import type { FunctionComponent, VNode } from 'preact';
import { t } from '../i18n/messages';
import { currentUrl, navigate, pageUrl, param } from '../shell/location';
import { Dialog } from '../ui/Dialog';
import { Engines, Instances } from './Instances';
import { allTenantsUrl, type Overview } from './names';
import { Problems } from './Problems';
import { describeParts, type PartId, partOf } from './parts';
import { Consumers, Servers, Topics } from './tables';

interface Details {
  text: string;
  tables: FunctionComponent<{ overview: Overview }>[];
  /** How to add the part, if it is optional. */
  setUp?: string;
  link?: [page: string, label: string];
}

const TAIL: Details['link'] = ['tail', t('Live tail')];
const JOBS: Details['link'] = ['jobs', t('Analysis jobs')];
const ADD_INFLUX = t("It is optional and isn't set up. To add it, set Pipeline:Influx:Url on both hosts.");
const KAFKA: Details = {
  text: t('Kafka keeps every event and job until the processors have handled it.'),
  tables: [Topics, Servers],
};

const DETAILS: Record<PartId, Details> = {
  ingest: {
    text: t('Ingest checks events from the tracker, HTTP clients, imports and connectors, and writes them to Kafka.'),
    tables: [Instances],
    link: TAIL,
  },
  producers: {
    text: t("Back ends write straight to the topic. Their rate is the topic's rate without Ingest's."),
    tables: [Topics],
    link: TAIL,
  },
  requests: { text: t('Clients and schedules submit analysis jobs over Kafka or HTTP.'), tables: [Topics], link: JOBS },
  kafka: KAFKA,
  'events-topic': KAFKA,
  'jobs-topic': KAFKA,
  processors: {
    text: t("Processors keep no state. They share the topics' partitions, so you can run several."),
    tables: [Instances, Consumers],
    link: ['performance', t('Performance')],
  },
  'events-postgres': {
    text: t('It stores each event exactly once. An invalid event becomes a dead letter.'),
    tables: [Consumers],
    link: ['dead-letters', t('Dead letters')],
  },
  'events-influx': { text: t('It writes events to InfluxDB as points.'), tables: [Consumers], setUp: ADD_INFLUX },
  analysis: {
    text: t('It runs C# and Python algorithms. Their results go to Kafka, and from there to PostgreSQL.'),
    tables: [Consumers, Engines],
    setUp: t('To run jobs, give a processor the roles analysis and results-postgres.'),
    link: JOBS,
  },
  postgres: { text: t('PostgreSQL holds the events, the statistics and the dead letters.'), tables: [Servers] },
  influxdb: {
    text: t('InfluxDB holds time series for dashboards. They can be rebuilt from PostgreSQL.'),
    tables: [Servers],
    setUp: ADD_INFLUX,
  },
  rabbitmq: {
    text: t('RabbitMQ holds failed jobs until their next attempt, and gets a copy of each dead letter.'),
    tables: [Servers],
    setUp: t("It is optional and isn't set up. To add it, set Pipeline:RabbitMq:Uri on the processors."),
  },
};

/** The findings and tables of the part that the URL names. */
export function PartDetails({ overview }: { overview: Overview }): VNode | null {
  const id = param('part') as PartId;
  if (!Object.hasOwn(DETAILS, id)) return null;
  const { text, tables, setUp, link } = DETAILS[id];
  const { title, state } = describeParts(overview)[id];
  const problems = overview.problems.filter(problem => partOf(problem) === (DETAILS[id] === KAFKA ? 'kafka' : id));
  const close = (): void => navigate(currentUrl({ part: null }), { replace: true });
  return (
    <Dialog key={id} title={title} isWide onClose={close}>
      <p class="muted">
        {text} {state === 'absent' && setUp}{' '}
        {link && <a href={link === TAIL ? pageUrl(link[0]) : allTenantsUrl(link[0])}>{link[1]}</a>}
      </p>
      {problems.length > 0 && <Problems problems={problems} overview={overview} />}
      {state !== 'absent' && tables.map((Table, i) => <Table key={i} overview={overview} />)}
    </Dialog>
  );
}
