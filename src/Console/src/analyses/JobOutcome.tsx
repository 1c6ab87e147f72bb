import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { request, type Schema } from '../api/client';
import { type Query, useQuery } from '../api/useQuery';
import { t } from '../i18n/messages';
import { ActionButton } from '../ui/Form';
import { Banner, ErrorDetail, Load } from '../ui/Messages';
import type { AnalysisRequest, Outcome } from './engine';
import { ResultView } from './result/ResultView';
import { useJob } from './useJob';

const SLOW_START_MS = 15_000;

/** A job's progress, and then its result or error. */
export function JobOutcome({ id, onMissing }: { id: string; onMissing: (id: string) => void }): VNode {
  const job = useJob(id);
  const input = { path: { id } };
  const analysis = useQuery(
    '/api/v1/task/{id}/request',
    job.data?.finished_at ? input : null,
  ) as Query<AnalysisRequest>;
  const isMissing = job.error instanceof ApiError && job.error.code === 'no_such_task';

  useEffect(() => {
    if (isMissing) onMissing(id);
  }, [isMissing]);

  function show(data: Schema<'JobDetails'>): VNode {
    if (data.status === 'completed')
      return <ResultView algorithm={data.algorithm} outcome={data as Outcome} input={analysis.data?.input} />;
    if (data.status === 'cancelled') return <Banner tone="neutral" title={t('This analysis was cancelled.')} />;
    if (!data.finished_at)
      return <Running job={data} onCancel={() => request('delete', '/api/v1/task/{id}', input).finally(job.reload)} />;
    const isTooSmall = data.error?.code === 'too_few_values';
    return (
      <Banner tone="bad" title={isTooSmall ? t("There isn't enough data yet.") : t('This analysis failed.')}>
        {data.error && <ErrorDetail code={data.error.code} detail={data.error.message} />}
      </Banner>
    );
  }

  if (isMissing) return <Banner tone="neutral">{t('This analysis is no longer stored. Run it again below.')}</Banner>;
  return <Load query={job}>{show}</Load>;
}

function Running({ job, onCancel }: { job: Schema<'JobDetails'>; onCancel: () => unknown }): VNode {
  const isLate = job.status === 'submitted' && Date.now() - Date.parse(job.submitted_at) > SLOW_START_MS;
  return (
    <Banner
      tone="accent"
      title={t('Analyzing…')}
      action={<ActionButton onClick={onCancel}>{t('Cancel')}</ActionButton>}
    >
      {isLate
        ? t("The job hasn't started yet. If it doesn't, ask your operator whether this server runs analysis jobs.")
        : t('You can leave this page and come back later.')}
    </Banner>
  );
}
