import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { algorithmName } from '../analyses/algorithms';
import type { AnalysisRequest, Outcome } from '../analyses/engine';
import { JsonText } from '../analyses/result/JsonText';
import { ResultView } from '../analyses/result/ResultView';
import { useJob } from '../analyses/useJob';
import { ApiError } from '../api/ApiError';
import { download, request, type Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { currentUrl, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Card, Properties } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { ActionButton, Field, Form } from '../ui/Form';
import { formatCode, formatDate, formatDuration } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { describeState, StateBadge } from './states';

const formatInstant = (time: string): string =>
  formatDate(time, { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 });

const HISTORY_COLUMNS: Column<Schema<'JobTransition'>>[] = [
  { label: 'State', value: step => describeState(step.status)[0], cell: step => <StateBadge state={step.status} /> },
  { label: 'Since', value: step => step.at, cell: step => formatInstant(step.at) },
];

export function JobDetails({ id }: { id: string }): VNode {
  const input = { path: { id } };
  const job = useJob(id);
  const jobRequest = useQuery('/api/v1/task/{id}/request', job.data ? input : null);
  const [dialog, setDialog] = useState<'cancel' | 'resubmit'>();
  const close = (): void => setDialog(undefined);
  const isUnfinished = job.data?.finished_at === null;
  const isGone = jobRequest.error instanceof ApiError && [409, 410].includes(jobRequest.error.status);

  async function cancel(): Promise<void> {
    await request('delete', '/api/v1/task/{id}', input).finally(job.reload);
    close();
  }

  async function resubmit(values: Record<string, string>): Promise<void> {
    const query = { request_id: values.id || undefined };
    setParams({ job: (await request('post', '/api/v1/task/{id}/resubmit', { ...input, query })).task_id });
  }

  return (
    <Page
      title={algorithmName(job.data?.algorithm ?? '') || 'Analysis job'}
      subtitle={<bdi>{id}</bdi>}
      parent={{ label: 'Analysis jobs', href: currentUrl({ job: null, job_tenant: null }) }}
      controls={
        <>
          {isUnfinished && (
            <button type="button" onClick={() => setDialog('cancel')}>
              Cancel job
            </button>
          )}
          {job.data && !isGone && (
            <button type="button" class="primary" onClick={() => setDialog('resubmit')}>
              Resubmit
            </button>
          )}
        </>
      }
    >
      <Load query={job}>
        {data => (
          <>
            <Summary job={data} analysis={jobRequest.data as AnalysisRequest | undefined} />
            <div class="columns">
              <Card
                title="Arguments"
                actions={
                  jobRequest.data !== undefined && (
                    <ActionButton
                      class="quiet"
                      label="Download arguments as JSON"
                      onClick={() => download('/api/v1/task/{id}/request', input, 'request.json')}
                    >
                      <Icon name="download" /> JSON
                    </ActionButton>
                  )
                }
              >
                {isGone ? (
                  <p class="muted">{jobRequest.error?.message}</p>
                ) : (
                  <Load query={jobRequest}>{value => <JsonText value={value} />}</Load>
                )}
              </Card>
              <Table title="History" columns={HISTORY_COLUMNS} rows={data.transitions} empty={null} />
            </div>
          </>
        )}
      </Load>
      {dialog === 'cancel' && (
        <Dialog title="Cancel this job?" onClose={close}>
          <Form submitLabel="Cancel job" isDestructive onSubmit={cancel}>
            <p>The job stops and gets no result. You can resubmit it afterwards.</p>
          </Form>
        </Dialog>
      )}
      {dialog === 'resubmit' && (
        <Dialog title="Resubmit this job" onClose={close}>
          <Form submitLabel="Resubmit" onSubmit={resubmit} onCancel={close}>
            <p>A new job runs with the same arguments. This job stays as it is.</p>
            <Field label="New id" hint="Leave it empty for a random id.">
              <input name="id" maxLength={128} />
            </Field>
          </Form>
        </Dialog>
      )}
    </Page>
  );
}

function Summary({ job, analysis }: { job: Schema<'JobDetails'>; analysis?: AnalysisRequest }): VNode {
  const [label, tone] = describeState(job.status);
  const { duration_ms, engine } = (job.metadata ?? {}) as { duration_ms?: number; engine?: string };
  return (
    <>
      <Banner tone={tone} title={label}>
        {job.error?.message}
      </Banner>
      {job.result != null && <ResultView algorithm={job.algorithm} outcome={job as Outcome} input={analysis?.input} />}
      <Card title="Details">
        <Properties
          entries={[
            ['Algorithm id', job.algorithm],
            ['Submitted', formatInstant(job.submitted_at)],
            ['Ended', job.finished_at && formatInstant(job.finished_at)],
            ['Run time', duration_ms != null && formatDuration(duration_ms / 1000)],
            ['Attempts', job.attempts],
            ['Priority', formatCode(job.priority)],
            ['Engine', engine && formatCode(engine)],
            ['Error code', job.error?.code],
            ['Invalid field', job.error?.path],
          ]}
        />
      </Card>
    </>
  );
}
