import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { type Query, useQuery } from '../api/useQuery';
import { ProjectLink } from '../shell/links';
import { timeZone } from '../shell/selection';
import { formatCode, formatLatest, formatNumber, formatPercent, projectName } from '../ui/format';
import { Empty, Load } from '../ui/Messages';
import { Stat, Stats } from '../ui/Stat';
import { type Column, Table } from '../ui/Table';

type Project = Schema<'KnownProject'>;

interface Problem {
  what: string;
  cause: string;
  count: number;
}

const REFRESH_MS = 30_000;

const PROJECTS: Column<Project>[] = [
  { label: 'Project', value: projectName, cell: p => <ProjectLink id={p.project_id} name={p.project_name} /> },
  { label: 'Project id', isDownloadOnly: true, value: p => p.project_id },
  { label: 'People', definition: 'People with events in the project.', isNumber: true, value: p => p.users },
  {
    label: 'Latest work',
    isNumber: true,
    value: p => p.last_activity,
    cell: p => formatLatest(p.last_activity, p.last_activity_time_unknown),
  },
];

const PROBLEMS: Column<Problem>[] = [
  { label: 'Problem', value: p => p.what },
  { label: 'Cause', wraps: true, value: p => p.cause },
  {
    label: 'Count',
    definition:
      'Events or requests. An event with an unknown word is stored, but metrics that need the word leave it out.',
    isNumber: true,
    value: p => p.count,
  },
];

/** Pipeline doesn't record who sent an event, so this shows all senders together, and the latest work by project. */
export function IncomingEvents({ projects }: { projects: Query<Project[]> }): VNode {
  const quality = useQuery('/api/v1/stats/quality', { query: { period: 'last_7_days', tz: timeZone() } }, REFRESH_MS);
  const nameOf = (id: string): string => projects.data?.find(p => p.project_id === id)?.project_name ?? id;
  return (
    <>
      <h2>Events in the last 7 days</h2>
      <Load query={quality}>
        {({ received, duplicates, late_share, client_dropped }) => (
          <Stats>
            <Stat label="Stored" metric="received" value={formatNumber(received)} />
            <Stat label="Sent twice" metric="duplicates" value={formatNumber(duplicates)} />
            <Stat label="Arrived late" metric="late_share" value={formatPercent(late_share)} />
            <Stat label="Dropped by senders" metric="client_dropped" value={formatNumber(client_dropped)} />
          </Stats>
        )}
      </Load>
      <div class="columns">
        {quality.data && (
          <Table
            title="Problems"
            columns={PROBLEMS}
            rows={listProblems(quality.data, nameOf)}
            pageSize={10}
            empty={
              <Empty title="No event was rejected">
                Rejected rows of files are on the timesheet. If other work is missing, check the project's latest work.
              </Empty>
            }
          />
        )}
        <Load query={projects}>
          {rows => (
            <Table
              title="Latest work by project"
              columns={PROJECTS}
              rows={rows.toSorted(byLatestWork)}
              pageSize={10}
              empty={<Empty title="No projects yet">A project appears with its first event.</Empty>}
            />
          )}
        </Load>
      </div>
    </>
  );
}

export function byLatestWork(a: Project, b: Project): number {
  return (b.last_activity ?? '').localeCompare(a.last_activity ?? '');
}

function listProblems(quality: Schema<'QualityResponse'>, nameOf: (projectId: string) => string): Problem[] {
  const byCause = (what: string, counts?: Record<string, number> | null): Problem[] =>
    Object.entries(counts ?? {}).map(([code, count]) => ({ what, cause: formatCode(code), count }));
  return [
    ...byCause('Event rejected', quality.rejected),
    ...byCause('Request rejected', quality.refused_batches),
    ...byCause('Dead letter', quality.dead_letters),
    ...quality.unknown_words.map(({ project_id, field, word, events }) => ({
      what: 'Unknown word',
      cause: `“${word}” as ${field} in ${nameOf(project_id)}`,
      count: events,
    })),
  ];
}
