import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { useAsync } from '../api/useQuery';
import { t } from '../i18n/messages';
import { lazy } from '../shell/lazy';
import { currentUrl, param, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { formatDateTime } from '../ui/format';
import { Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { algorithmName } from './algorithms';
import { type AnalysisRequest, listAlgorithms, submitJob } from './engine';
import { AnalysisForm } from './form/AnalysisForm';
import { forgetJob, JOBS_MAX, type RememberedJob, rememberedJobs, rememberJob } from './history';
import { metricName } from './metrics';
import { useProjectNames } from './names';

const JobOutcome = lazy(async () => (await import('./JobOutcome')).JobOutcome);

export function AnalysesPage(): VNode {
  const id = param('job');
  const algorithms = useAsync('algorithms', listAlgorithms);
  const [jobs, setJobs] = useState(rememberedJobs);

  // The result appears above the form, which keeps its values for the next run.
  useEffect(() => {
    scrollTo(0, 0);
  }, [id]);

  async function run(analysis: AnalysisRequest): Promise<void> {
    const job = await submitJob(analysis);
    const { events, labels } = analysis.input ?? {};
    rememberJob({
      id: job,
      algorithm: analysis.algorithm,
      submittedAt: new Date().toISOString(),
      metric: events?.metric ?? '',
      project: (Array.isArray(labels) ? undefined : (events ?? labels)?.project_id) ?? '',
    });
    setJobs(rememberedJobs());
    setParams({ job });
  }

  function forget(job: string): void {
    forgetJob(job);
    setJobs(rememberedJobs());
  }

  return (
    <Page title={t('Analyses')} subtitle={t("Run an algorithm on your team's work or on your own data.")}>
      {id && <JobOutcome key={id} id={id} onMissing={forget} />}
      <Load query={algorithms}>{list => <AnalysisForm algorithms={list} onSubmit={run} />}</Load>
      {jobs.length > 0 && <RecentJobs jobs={jobs} />}
    </Page>
  );
}

function RecentJobs({ jobs }: { jobs: RememberedJob[] }): VNode {
  const projects = useProjectNames();
  const columns: Column<RememberedJob>[] = [
    {
      label: t('Algorithm'),
      value: job => job.algorithm,
      cell: job => <a href={currentUrl({ job: job.id })}>{algorithmName(job.algorithm)}</a>,
    },
    { label: t('Metric'), value: job => metricName(job.metric) || null },
    { label: t('Project'), value: job => projects.get(job.project) ?? (job.project || null) },
    {
      label: t('job::Started'),
      isAnswer: true,
      value: job => job.submittedAt,
      cell: job => formatDateTime(job.submittedAt),
    },
  ];
  return (
    <Table
      title={t('Your analyses')}
      subtitle={t('This browser remembers the last {count, number}.', { count: JOBS_MAX })}
      columns={columns.filter(column => jobs.some(job => column.value?.(job)))}
      rows={jobs}
      pageSize={10}
      empty={null}
    />
  );
}
