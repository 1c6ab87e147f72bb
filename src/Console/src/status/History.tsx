import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { param, setParams } from '../shell/location';
import { Card } from '../ui/Card';
import { Chart, type Series } from '../ui/Chart';
import { formatSignificant } from '../ui/chartScale';
import { Choice } from '../ui/Form';
import { formatTime } from '../ui/format';
import { Load } from '../ui/Messages';
import { consumerOf, type Overview, serverName } from './names';

type Step = Schema<'HistoryStep'>;
type Point = Pick<Step, 'at'> & Partial<Step>;

const REFRESH_MS = 60_000;
const STEPS_MIN = 10;

/** The rate, the backlog and the failures of the last hour or day. */
export function History({ overview }: { overview: Overview }): VNode {
  const period = param('last') === 'day' ? 'day' : 'hour';
  const hasPostgres = overview.processors !== null;
  const query = { hours: period === 'day' ? 24 : 1 };
  const history = useQuery('/api/v1/ops/overview/history', hasPostgres ? { query } : null, REFRESH_MS);
  const choice = (
    <Choice
      label={t('Period')}
      value={period}
      options={[
        ['hour', t('Last hour')],
        ['day', t('Last 24 hours')],
      ]}
      onChange={last => setParams({ last })}
    />
  );
  return (
    <Card title={t('History')} actions={choice}>
      {hasPostgres ? (
        <Load query={history}>{({ steps }) => <Charts steps={steps} overview={overview} />}</Load>
      ) : (
        <p class="muted">{t('The history is stored in PostgreSQL, so it is unavailable.')}</p>
      )}
    </Card>
  );
}

function Charts({ steps: past, overview }: { steps: Step[]; overview: Overview }): VNode {
  const [postgres, influx] = [overview.consumers[0], consumerOf(overview, 'events-influx')];
  const now: Point = {
    at: overview.at,
    postgres_per_s: postgres?.rate_per_s ?? 0,
    influxdb_per_s: influx?.rate_per_s ?? 0,
    postgres_waiting: overview.events_waiting,
    influxdb_waiting: influx?.lag ?? null,
  };
  // A new installation's first minutes would be only a few pixels wide.
  const first = past.findIndex(step => step.postgres_waiting !== null || step.dead_letters > 0);
  const steps: Point[] = [...past.slice(-Math.max(STEPS_MIN, first < 0 ? 0 : past.length - first)), now];
  const hasInflux = steps.some(step => step.influxdb_waiting !== null);
  const stores = (first: keyof Step, second: keyof Step): Series[] => [
    { label: serverName('postgres'), values: values(first), kind: 'line' },
    ...(hasInflux
      ? [{ label: serverName('influxdb'), values: values(second), kind: 'dashed', color: 'series-2' } as const]
      : []),
  ];
  const values = (field: keyof Step): Series['values'] =>
    steps.map(step => (step[field] as number | null | undefined) ?? null);
  const charts: [string, Series[]][] = [
    [t('Events per second'), stores('postgres_per_s', 'influxdb_per_s')],
    [t('Events waiting'), stores('postgres_waiting', 'influxdb_waiting')],
    [
      t('Failures'),
      [
        { label: t('Dead letters'), values: values('dead_letters'), kind: 'bars', color: 'bad' },
        { label: t('Failed attempts'), values: values('failures'), kind: 'line', color: 'muted' },
      ],
    ],
  ];
  return (
    <div class="history">
      {charts.map(([title, series]) => (
        <div key={title}>
          <h3>{title}</h3>
          <Chart
            description={title}
            dates={steps.map(step => step.at)}
            labels={steps.map(step => formatTime(step.at))}
            steps={[2, 5, 10, 15, 20, 24, 30, 48]}
            series={series}
            format={formatSignificant}
            isSmall
          />
        </div>
      ))}
    </div>
  );
}
