import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { request, type Schema } from '../api/client';
import type { Query } from '../api/useQuery';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Form } from '../ui/Form';
import { formatCode, formatDateTime, sentences } from '../ui/format';
import { ErrorMessage } from '../ui/Messages';
import { type Column, Table } from '../ui/Table';

type Rule = Schema<'StoredTrafficRule'>;

const FILTERS = ['consumer', 'topic', 'partition', 'tenant', 'user_id', 'project_id', 'type', 'tool', 'keep'] as const;

const ruleName = (rule: Rule): string => t('{kind} rule {id}', { kind: rule.kind, id: rule.id });

function scopeOf(rule: Rule): string {
  const filters = FILTERS.filter(name => rule[name] != null).map(name => `${name.replace('_id', '')} ${rule[name]}`);
  return filters.join(', ') || t('all events');
}

const COLUMNS: Column<Rule>[] = [
  { label: t('Rule'), value: r => formatCode(ruleName(r)) },
  { label: t('Applies to'), value: scopeOf, wraps: true },
  { label: t('Reason'), value: r => r.reason, wraps: true },
  { label: t('Added by'), value: r => r.made_by },
  { label: t('Until'), value: r => r.expires_at, cell: r => formatDateTime(r.expires_at) },
  { label: t('Events'), value: r => r.events, isNumber: true, definition: t('Events that it dropped or redirected.') },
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
    <button type="button" aria-label={t('End {rule}', { rule: ruleName(rule) })} onClick={() => setEnding(rule)}>
      {t('rule::End')}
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
        <div id="traffic-rules">
          <Table
            title={t('Traffic rules')}
            columns={[...COLUMNS, { label: t('Action'), cell: button, isActions: true }]}
            rows={rules}
            empty={null}
          />
        </div>
      )}
      {ending && (
        <Dialog title={t('End {rule}?', { rule: ruleName(ending) })} onClose={close}>
          <Form submitLabel={t('End rule')} onSubmit={() => end(ending)} onCancel={close}>
            <p>
              {sentences(
                t('It was added by {name} and applies to {scope}.', { name: ending.made_by, scope: scopeOf(ending) }),
                ending.kind === 'pause'
                  ? t('The consumer will continue where it stopped.')
                  : t("Matching events will be stored again. Those that it has already affected won't change."),
              )}
            </p>
          </Form>
        </Dialog>
      )}
    </>
  );
}
