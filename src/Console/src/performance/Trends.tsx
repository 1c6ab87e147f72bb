import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import { number } from '../status/columns';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatDateTime } from '../ui/format';
import { Empty } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

const COLUMNS: Column<Schema<'CostTrend'>>[] = [
  { label: 'Trend', value: t => t.summary, wraps: true },
  { label: 'Roles', value: t => t.roles.replaceAll(',', ', '), wraps: true },
  number('Before', t => t.before, 'The mean in the baseline or the previous version, at the same load.', 1),
  number('Now', t => t.now, 'The mean since then, over at most 7 days. Less is better.', 1),
  { label: 'Unit', value: t => t.unit },
];

export function Trends({ advice, onChange }: { advice: Schema<'Advice'>; onChange: () => void }): VNode {
  const [method, setMethod] = useState<'post' | 'delete'>();
  const savedAt = advice.baseline_saved_at && formatDateTime(advice.baseline_saved_at);
  const label = method === 'post' ? 'Save baseline' : 'Delete baseline';
  const close = (): void => setMethod(undefined);

  async function submit(verb: 'post' | 'delete'): Promise<void> {
    await request(verb, '/api/v1/ops/advice/baseline', {});
    close();
    onChange();
  }

  return (
    <>
      <Table
        title="Trends"
        subtitle={savedAt && `The baseline is from ${savedAt}.`}
        actions={
          <>
            <button type="button" onClick={() => setMethod('post')}>
              Save baseline
            </button>
            {savedAt && (
              <button type="button" onClick={() => setMethod('delete')}>
                Delete baseline
              </button>
            )}
          </>
        }
        columns={COLUMNS}
        rows={advice.trends}
        empty={
          <Empty title="Nothing to compare yet">
            {savedAt
              ? 'Trends appear after a few snapshots at a load that the baseline covers.'
              : 'Save a baseline before you change a setting or a server. After an upgrade, trends appear without one.'}
          </Empty>
        }
      />
      {method && (
        <Dialog title={`${label}?`} onClose={close}>
          <Form submitLabel={label} isDestructive={!!savedAt} onSubmit={() => submit(method)} onCancel={close}>
            <p>
              {method === 'post' && 'Trends will compare with the costs of the last 7 days, such as CPU per event. '}
              {savedAt &&
                `The baseline from ${savedAt} will be ${method === 'post' ? 'replaced' : 'deleted'} and can't be restored.`}
            </p>
          </Form>
        </Dialog>
      )}
    </>
  );
}
