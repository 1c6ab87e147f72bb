import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, download, request, type Schema } from '../api/client';
import { useQuery } from '../api/useQuery';
import { currentUrl, setParams } from '../shell/location';
import { Page } from '../shell/Page';
import { Card, Code, Properties } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { ActionButton, Field, Form } from '../ui/Form';
import { formatCode, formatDate, formatDuration } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Banner, Load } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';
import { describeState, StateBadge } from './states';

const POLL_MS = 1000;
const SHOWN_CHARACTERS = 20_000;

const formatInstant = (time: string): string =>
  formatDate(time, { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 });

const HISTORY_COLUMNS: Column<Schema<'JobTransition'>>[] = [
  { label: 'State', value: step => describeState(step.status)[0], cell: step => <StateBadge state={step.status} /> },
  { label: 'Since', value: step => step.at, cell: step => formatInstant(step.at) },
];

export function JobDetails({ id }: { id: string }): VNode {
  const input = { path: { id } };
  const job = useQuery('/api/v1/task/{id}', input);
  const jobRequest = useQuery('/api/v1/task/{id}/request', job.data ? input : null);
  const [dialog, setDialog] = useState<'cancel' | 'resubmit'>();
  const close = (): void => setDialog(undefined);
  const isUnfinished = job.data?.finished_at === null;
  const isGone = jobRequest.error instanceof ApiError && [409, 410].includes(jobRequest.error.status);

  useEffect(() => {
    if (!isUnfinished) return;
    const timer = setTimeout(job.reload, POLL_MS);
    return () => clearTimeout(timer);
  }, [job.data, job.error]);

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
      title={job.data?.algorithm || 'Analysis job'}
      subtitle={<bdi>{id}</bdi>}
      parent={{ label: 'Analysis jobs', href: currentUrl({ job: null }) }}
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
            <Summary job={data} />
            <div class="columns">
              <Card
                title="Arguments"
                actions={
                  jobRequest.data !== undefined && (
                    <Download
                      name="arguments"
                      onClick={() => download('/api/v1/task/{id}/request', input, 'request.json')}
                    />
                  )
                }
              >
                {isGone ? (
                  <p class="muted">{jobRequest.error?.message}</p>
                ) : (
                  <Load query={jobRequest}>{value => <Json value={value} />}</Load>
                )}
              </Card>
              {data.result != null && (
                <Card
                  title="Result"
                  actions={<Download name="result" onClick={() => download('/api/v1/task/{id}', input, 'job.json')} />}
                >
                  <Json value={data.result} />
                </Card>
              )}
            </div>
            <Table title="History" columns={HISTORY_COLUMNS} rows={data.transitions} empty={null} />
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

function Summary({ job }: { job: Schema<'JobDetails'> }): VNode {
  const [label, tone] = describeState(job.status);
  const { duration_ms, engine } = (job.metadata ?? {}) as { duration_ms?: number; engine?: string };
  return (
    <>
      <Banner tone={tone} title={label}>
        {job.error?.message}
      </Banner>
      <Card title="Details">
        <Properties
          entries={[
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

function Json({ value }: { value: unknown }): VNode {
  // A list of numbers stays on one line.
  const text = JSON.stringify(value, null, 2).replace(/(\d,)\n +(?=[-\d])/g, '$1 ');
  return (
    <Code
      value={text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}\n… The download has the rest.` : text}
    />
  );
}

function Download({ name, onClick }: { name: string; onClick: () => unknown }): VNode {
  return (
    <ActionButton class="quiet" label={`Download ${name} as JSON`} onClick={onClick}>
      <Icon name="download" /> JSON
    </ActionButton>
  );
}
