import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schema } from '../api/client';
import { useAction } from '../api/useAction';
import { useLiveQuery } from '../api/useLiveQuery';
import { t } from '../i18n/messages';
import { switchLabels } from '../imports/LabelPreview';
import { Card } from '../ui/Card';
import { Dialog } from '../ui/Dialog';
import { Choice, Field, Form } from '../ui/Form';
import { sentences } from '../ui/format';
import { ErrorMessage, Load } from '../ui/Messages';

const NAMES = new Map([
  ['label-studio', 'Label Studio'],
  ['table', t('Spreadsheets')],
]);

export function LabelSources(): VNode {
  const list = useLiveQuery('/api/v1/label-sources', {});
  const [isAdding, setIsAdding] = useState(false);
  const close = (): void => setIsAdding(false);
  return (
    <Card
      title={t('Labels')}
      subtitle={t('Import the classes and positions that people chose, to see how well they agree.')}
      actions={
        <button type="button" onClick={() => setIsAdding(true)}>
          {t('Another source')}
        </button>
      }
    >
      <Load query={list}>{({ sources }) => sources.map(item => <SourceSwitch key={item.source} {...item} />)}</Load>
      {isAdding && (
        <Dialog title={t('Labels of another source')} onClose={close}>
          <Form
            submitLabel={t('Turn labels on')}
            onSubmit={({ source = '' }) => switchLabels(source, true).then(close)}
            onCancel={close}
          >
            <Field label={t('Source')} hint={t('The name after source= in the address of its webhook.')}>
              <input name="source" required />
            </Field>
          </Form>
        </Dialog>
      )}
    </Card>
  );
}

function SourceSwitch({ source, is_on, has_connector }: Schema<'LabelSource'>): VNode {
  const change = useAction((isOn: boolean) => switchLabels(source, isOn));
  const name = NAMES.get(source) ?? source;
  const earlierWork = has_connector
    ? t('The connector also adds the labels of earlier work.')
    : t('To add the labels of earlier work, import its files again.');
  return (
    <>
      <div class="row label-source">
        <Choice
          label={t('Labels of {name}', { name })}
          options={[
            [false, t('Off')],
            [true, t('On')],
          ]}
          value={is_on}
          onChange={change.run}
        />
        <div>
          <p class="strong">{name}</p>
          <p class="muted small">
            {is_on ? sentences(t('New labels are imported.'), earlierWork) : t('No new labels are imported.')}
          </p>
        </div>
      </div>
      <ErrorMessage error={change.error} />
    </>
  );
}
