import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import type { Query } from '../api/useQuery';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatCode, formatDateTime } from '../ui/format';
import { ErrorMessage } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

type Rule = Schema<'StoredTrafficRule'>;

const FILTERS = ['consumer', 'topic', 'partition', 'tenant', 'user_id', 'project_id', 'type', 'tool', 'keep'] as const;

const ruleName = (rule: Rule): string => `${rule.kind} rule ${rule.id}`;

function scopeOf(rule: Rule): string {
  const filters = FILTERS.filter(name => rule[name] != null).map(name => `${name.replace('_id', '')} ${rule[name]}`);
  return filters.join(', ') || 'all events';
}

const COLUMNS: Column<Rule>[] = [
  { label: 'Rule', value: r => formatCode(ruleName(r)) },
  { label: 'Applies to', value: scopeOf, wraps: true },
  { label: 'Reason', value: r => r.reason, wraps: true },
  { label: 'Added by', value: r => r.made_by, isDownloadOnly: true },
  { label: 'Until', value: r => r.expires_at, cell: r => formatDateTime(r.expires_at) },
  { label: 'Events', value: r => r.events, isNumber: true, definition: 'Events that it dropped or redirected.' },
];

interface TrafficRulesProps {
  query: Query<Schema<'TrafficRuleList'>>;
  onChange: () => void;
}

/** The active rules. Without any, it shows nothing. */
export function TrafficRules({ query, onChange }: TrafficRulesProps): VNode {
  const [ending, setEnding] = useState<Rule>();
  const rules = query.data?.switches ?? [];
  const close = (): void => setEnding(undefined);
  const button = (rule: Rule): VNode => (
    <button type="button" aria-label={`End ${ruleName(rule)}`} onClick={() => setEnding(rule)}>
      End
    </button>
  );

  async function end(rule: Rule): Promise<void> {
    await request('delete', '/api/v1/ops/switches/{id}', { path: { id: `${rule.id}` } });
    close();
    onChange();
  }

  return (
    <>
      <ErrorMessage error={query.error} onRetry={query.reload} />
      {rules.length > 0 && (
        <Table
          title="Traffic rules"
          columns={[...COLUMNS, { label: 'Action', cell: button, isActions: true }]}
          rows={rules}
          empty={null}
        />
      )}
      {ending && (
        <Dialog title={`End ${ruleName(ending)}?`} onClose={close}>
          <Form submitLabel="End rule" onSubmit={() => end(ending)} onCancel={close}>
            <p>
              {`It was added by ${ending.made_by} and applies to ${scopeOf(ending)}. `}
              {ending.kind === 'pause'
                ? 'The consumer will continue where it stopped.'
                : "Matching events will be stored again. Those that it has already affected won't change."}
            </p>
          </Form>
        </Dialog>
      )}
    </>
  );
}
