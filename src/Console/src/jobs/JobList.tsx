import type { VNode } from 'preact';
import { algorithmName } from '../analyses/algorithms';
import { request, type Schema } from '../api/client';
import { can, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { currentUrl, param, setParams } from '../shell/location';
import { formatCode, formatDateTime, formatDuration } from '../ui/format';
import { Empty, ErrorMessage } from '../ui/Messages';
import { toOptions } from '../ui/options';
import { type Column, downloadRows, Table } from '../ui/Table';
import { describeState, REFRESH_MS, STATES, StateBadge } from './states';

type Job = Schema<'JobSummary'>;

const PAGE_SIZE = 15;
const DOWNLOAD_MAX = 50_000;

const COLUMNS: Column<Job>[] = [
  { label: 'Job', value: job => job.task_id, cell: job => <JobLink job={job} /> },
  {
    label: 'State',
    isAnswer: true,
    value: job => describeState(job.status)[0],
    cell: job => <StateBadge state={job.status} />,
  },
  { label: 'Algorithm', value: job => job.algorithm, cell: job => <bdi>{algorithmName(job.algorithm)}</bdi> },
  { label: 'Tenant', value: job => job.tenant },
  { label: 'Submitted', value: job => job.submitted_at, cell: job => formatDateTime(job.submitted_at) },
  { label: 'Error', value: job => job.error_code, cell: job => formatCode(job.error_code ?? '') },
  {
    label: 'Total time',
    definition: 'From submission until the job ended, or until now. The download has seconds.',
    isNumber: true,
    value: job => job.age_s,
    cell: job => formatDuration(job.age_s),
  },
  { label: 'Attempts', value: job => job.attempts, isDownloadOnly: true },
  { label: 'Priority', value: job => job.priority, isDownloadOnly: true },
];

export function JobList({ algorithms }: { algorithms: string[] }): VNode {
  const [state, algorithm, cursor] = ['state', 'algorithm', 'cursor'].map(param);
  const filter = { state, algorithm };
  const jobs = useQuery('/api/v1/ops/tasks', { query: { ...filter, cursor, limit: PAGE_SIZE } }, REFRESH_MS);
  const { tasks = [], next_cursor: next } = jobs.data ?? {};
  const hasOtherTenants = tasks.some(job => job.tenant !== me.tenant);
  const names = [...new Set([...algorithms, algorithm ?? ''])].filter(Boolean).sort();

  async function download(): Promise<void> {
    const rows: Job[] = [];
    let cursor: string | undefined;
    do {
      if (rows.length >= DOWNLOAD_MAX) throw new Error('There are too many jobs. Choose a state or an algorithm.');
      const page = await request('get', '/api/v1/ops/tasks', { query: { ...filter, cursor, limit: 500 } });
      rows.push(...page.tasks);
      cursor = page.next_cursor ?? undefined;
    } while (cursor);
    downloadRows('Jobs', COLUMNS, rows);
  }

  return (
    <>
      <ErrorMessage error={jobs.error} onRetry={jobs.reload} />
      <Table
        title="Jobs"
        subtitle={`All jobs that are still kept, newest first.${hasOtherTenants && !me.requires_key ? ` Without API keys, you can open only those of tenant ${me.tenant}.` : ''}`}
        columns={COLUMNS.filter(column => hasOtherTenants || column.label !== 'Tenant')}
        rows={tasks}
        onDownload={download}
        actions={
          <>
            <Filter name="state" options={Object.keys(STATES).map(code => [code, describeState(code)[0]])} />
            <Filter name="algorithm" options={names.map(name => [name, algorithmName(name)])} />
          </>
        }
        empty={
          jobs.data ? (
            <Empty title="No jobs">
              {state || algorithm ? 'Choose another state or algorithm.' : 'Submit one with POST /api/v1/compute.'}
            </Empty>
          ) : (
            !jobs.error && <div class="placeholder" aria-busy="true" />
          )
        }
        footer={
          (cursor || next) && (
            <div class="row">
              {cursor && (
                <a class="button" href={currentUrl({ cursor: null })}>
                  Newest jobs
                </a>
              )}
              {next && (
                <a class="button" href={currentUrl({ cursor: next })}>
                  Older jobs
                </a>
              )}
            </div>
          )
        }
      />
    </>
  );
}

function Filter({ name, options }: { name: string; options: [value: string, label: string][] }): VNode {
  return (
    <select
      aria-label={formatCode(name)}
      value={param(name) ?? ''}
      onChange={event => setParams({ [name]: event.currentTarget.value, cursor: null })}
    >
      <option value="">All {name}s</option>
      {toOptions(options)}
    </select>
  );
}

/** Job ids are unique only within a tenant, and only a caller with a key can switch to another tenant. */
function JobLink({ job }: { job: Job }): VNode {
  const label = <bdi>{job.task_id}</bdi>;
  const isOwn = job.tenant === me.tenant;
  if (!can('analyses') || !(isOwn || me.requires_key)) return label;
  return <a href={currentUrl({ job: job.task_id, ...(!isOwn && { job_tenant: job.tenant }) })}>{label}</a>;
}
