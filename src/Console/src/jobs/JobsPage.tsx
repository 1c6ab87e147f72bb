import type { VNode } from 'preact';
import { canOperateAllTenants } from '../api/identity';
import { lazy } from '../shell/lazy';
import { param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { TenantNotice } from '../shell/TenantNotice';
import { Choice } from '../ui/Form';
import { JobList } from './JobList';
import { AlgorithmTable, JobCounts, useStatistics } from './JobStatistics';
import { Queues, Workers } from './Workers';

const JobDetails = lazy(async () => (await import('./JobDetails')).JobDetails);

const PERIODS: [seconds: number, label: string][] = [
  [3600, 'Last hour'],
  [86_400, '24 hours'],
  [604_800, '7 days'],
];

export function JobsPage(): VNode {
  const id = param('job');
  return id ? <JobDetails key={id} id={id} /> : <Overview />;
}

function Overview(): VNode {
  const within = PERIODS.find(([seconds]) => `${seconds}` === param('within'))?.[0] ?? 86_400;
  const statistics = useStatistics(within);
  return (
    <Page
      title="Analysis jobs"
      controls={<Choice label="Period" options={PERIODS} value={within} onChange={within => setParams({ within })} />}
    >
      <TenantNotice />
      <JobCounts query={statistics} />
      {canOperateAllTenants() && <Workers />}
      <JobList algorithms={statistics.data?.algorithms.map(row => row.algorithm) ?? []} />
      {statistics.data && <AlgorithmTable rows={statistics.data.algorithms} />}
      {canOperateAllTenants() && <Queues />}
    </Page>
  );
}
