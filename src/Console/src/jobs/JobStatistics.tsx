import type { VNode } from 'preact';
import { algorithmName } from '../analyses/algorithms';
import type { Schema } from '../api/client';
import { type Query, useQuery } from '../api/useQuery';
import { formatDuration, formatNumber } from '../ui/format';
import { Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';
import { REFRESH_MS } from './states';

type Algorithm = Schema<'AlgorithmStatistics'>;

const COUNTS: [field: keyof Schema<'JobCounts'>, label: string, definition: string][] = [
  ['unfinished', 'In progress', 'Jobs submitted in the period that are waiting, running or being retried.'],
  ['completed', 'Completed', 'Jobs submitted in the period that have a result.'],
  ['abandoned', 'Failed', 'Jobs submitted in the period that ended with an error. The API calls them abandoned.'],
  ['cancelled', 'Cancelled', 'Jobs submitted in the period that were cancelled.'],
];

const TIMES = [
  ['p50_ms', 'Median run', 'Half of the completed jobs ran at most this long.'],
  ['p95_ms', 'Slow run', '95% of the completed jobs ran at most this long.'],
  ['answered_p95_ms', 'Slow total', '95% of the jobs ended within this time after submission, including waiting.'],
] as const;

const COLUMNS: Column<Algorithm>[] = [
  { label: 'Algorithm', value: row => row.algorithm, cell: row => <bdi>{algorithmName(row.algorithm)}</bdi> },
  ...COUNTS.map(
    ([field, label, definition]): Column<Algorithm> => ({
      label,
      definition,
      isNumber: true,
      isAnswer: field === 'completed',
      value: row => row[field],
    }),
  ),
  ...TIMES.map(
    ([field, label, definition]): Column<Algorithm> => ({
      label,
      definition: `${definition} The download has milliseconds.`,
      isNumber: true,
      value: row => row[field],
      cell: row => formatDuration(row[field] && row[field] / 1000),
    }),
  ),
];

export function useStatistics(seconds: number): Query<Schema<'JobStatistics'>> {
  return useQuery('/api/v1/ops/tasks/algorithms', { query: { within_s: seconds } }, REFRESH_MS);
}

export function JobCounts({ query }: { query: Query<Schema<'JobStatistics'>> }): VNode {
  return (
    <Load query={query}>
      {({ total }) => (
        <Stats>
          {COUNTS.map(([field, label, definition]) => (
            <Stat key={field} label={label} definition={definition} value={formatNumber(total[field])} />
          ))}
        </Stats>
      )}
    </Load>
  );
}

export function AlgorithmTable({ rows }: { rows: Algorithm[] }): VNode | null {
  return rows.length > 0 ? <Table title="Algorithms" columns={COLUMNS} rows={rows} empty={null} /> : null;
}
