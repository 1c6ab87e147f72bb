import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { Definition } from '../ui/Definition';
import { formatCode, formatCount, formatHours, formatNumber, NONE } from '../ui/format';
import { Banner, Empty, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { RepairDiff } from './RepairDiff';

/** A changed metric, or a changed stored sum, which belongs to no tenant or person. */
type Change = Pick<Schema<'MetricChange'>, 'metric' | 'live' | 'replay'> & Partial<Schema<'MetricChange'>>;

const COUNTS = [
  ['compared', 'Buckets compared', "A bucket is 15 minutes of one person's work in one project."],
  ['differing', 'Changed', 'Buckets with other values in the replay than in the live data.'],
  ['only_live', 'Removed', 'Buckets that only the live data has.'],
  ['only_replay', 'Added', 'Buckets that only the replay has.'],
  ['differing_tasks', 'Changed tasks', 'Annotation tasks with another state, verdict or time.'],
] as const;

export function ReplayDiff({ name, hasCaughtUp }: { name: string; hasCaughtUp: boolean }): VNode | null {
  // A comparison reads both revisions in full. It runs once when the replay has caught up, and then only on request.
  const isReady = useRef(false);
  isReady.current ||= hasCaughtUp;
  const [run, setRun] = useState(0);
  return isReady.current || run > 0 ? (
    <Comparison key={`${run} ${isReady.current}`} name={name} onRepeat={() => setRun(run + 1)} />
  ) : (
    <Empty title="The comparison starts when the replay has caught up">
      <button type="button" onClick={() => setRun(1)}>
        Compare now
      </button>
    </Empty>
  );
}

function Comparison({ name, onRepeat }: { name: string; onRepeat: () => void }): VNode {
  const query = useQuery('/api/v1/ops/replays/{name}/diff', { path: { name } });
  const catalog = useQuery('/api/v1/metrics/definitions', {}).data;
  const columns = columnsFor(catalog ? [...catalog.metrics, ...catalog.quality] : []);
  return (
    <Load query={query}>
      {diff => {
        const people = diff.changes.filter(change => change.user_id !== null);
        const totals: Change[] =
          diff.changes.length > 0 ? diff.changes.filter(change => change.user_id === null) : diff.metrics;
        return (
          <>
            {(!diff.at_one_moment || diff.pending_tasks > 0) && (
              <Banner tone="warn">
                This comparison is incomplete: the replay was {formatCount(diff.apart, 'record')} behind, and{' '}
                {formatCount(diff.pending_tasks, 'task')} still had to be processed. Compare again in a minute.
              </Banner>
            )}
            {diff.repair && <RepairDiff repair={diff.repair} />}
            <Stats>
              {COUNTS.map(([field, label, definition]) => (
                <Stat key={field} label={label} definition={definition} value={formatNumber(diff[field])} />
              ))}
            </Stats>
            <Table
              title="Changed totals"
              subtitle={
                diff.changes.length > 0 ? 'Over all time, by tenant' : totals.length > 0 && 'Stored sums of all tenants'
              }
              columns={columns.filter(column => !column.label.startsWith('Person'))}
              rows={totals}
              actions={
                <button type="button" onClick={onRepeat}>
                  Compare again
                </button>
              }
              empty={<Empty title="No total changes">If you expected changes, check the details below.</Empty>}
            />
            {people.length > 0 && (
              <Table
                title="Changes by person"
                subtitle="The ten most affected people for each metric"
                columns={columns}
                rows={people}
                empty={null}
              />
            )}
          </>
        );
      }}
    </Load>
  );
}

function columnsFor(catalog: Schema<'MetricDefinition'>[]): Column<Change>[] {
  const find = (change: Change): Schema<'MetricDefinition'> | undefined => catalog.find(m => m.name === change.metric);
  const person = (change: Change): string | null | undefined => change.user_name ?? change.user_id;
  return [
    { label: 'Person', value: person, cell: change => <bdi>{person(change)}</bdi> },
    { label: 'Person id', value: change => change.user_id, isDownloadOnly: true },
    {
      label: 'Metric',
      value: change => change.metric,
      cell: change => {
        const label = formatCode(find(change) ? change.metric.replace(/_m?s$/, '') : change.metric);
        return [label, <Definition key={label} label={label} definition={find(change)?.text} />];
      },
    },
    { label: 'Tenant', value: change => change.tenant },
    ...(['live', 'replay'] as const).map(
      (side): Column<Change> => ({
        label: formatCode(side),
        isNumber: true,
        value: change => change[side],
        cell: change => formatValue(change, side, find(change)?.unit),
      }),
    ),
    { label: 'Unit', value: change => find(change)?.unit, isDownloadOnly: true },
  ];
}

/** More precise than on other pages, so that small changes are visible. Both sides of a row have the same unit. */
function formatValue(change: Change, side: 'live' | 'replay', unit?: string): string {
  const value = change[side];
  if (value === null) return NONE;
  if (unit === 'ratio') return `${formatNumber(value * 100, 2)}%`;
  if (unit !== 's' && unit !== 'ms') return formatNumber(value, Number.isInteger(value) ? 0 : 2);
  const perSecond = unit === 's' ? 1 : 1000;
  const isLong = Math.max(change.live ?? 0, change.replay ?? 0) / perSecond >= 360;
  return isLong ? `${formatHours(value / perSecond, 2)} h` : `${formatNumber(value / perSecond, 3)} s`;
}
