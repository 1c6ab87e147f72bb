import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { NumberInput } from '../ui/NumberInput';
import { type Filter, OPERATORS } from './filters';
import { keyOptions, Select } from './Select';

const PRESENCE = { '!=null': t('has a value'), '=null': t('has no value') };

interface FilterDialogProps {
  title: string;
  keys: string[];
  /** The keys that can be compared with a number. */
  numbers: string[];
  /** Whether a filter with = adds to the values that its key already allows. */
  addsValues: boolean;
  onSubmit: (filter: Filter) => void;
  onClose: () => void;
}

export function FilterDialog({ title, keys, numbers, addsValues, onSubmit, onClose }: FilterDialogProps): VNode {
  const [key, setKey] = useState(keys[0] ?? '');
  const [chosen, setChosen] = useState('=');
  const operators = [
    ...Object.entries(OPERATORS).slice(0, numbers.includes(key) ? undefined : 2),
    ...(key === 'event_type' ? [] : Object.entries(PRESENCE)),
  ];
  const choice = operators.some(([option]) => option === chosen) ? chosen : '=';
  const operator = choice.replace('null', '') as Filter[1];
  const isComparison = !['=', '!='].includes(operator);
  const hint =
    operator === '!='
      ? t('Events without this field match too.')
      : operator === '=' && addsValues && t('To allow several values, add a filter for each.');

  function submit({ value }: Record<string, string>): void {
    onSubmit([key, operator, value?.trim() ?? null]);
    onClose();
  }

  return (
    <Dialog title={title} onClose={onClose}>
      <Form submitLabel={t('Apply')} onSubmit={submit} onCancel={onClose}>
        <Select label={t('Field')} value={key} options={keyOptions(keys)} onChange={setKey} />
        <Select label={t('Comparison')} value={choice} options={operators} onChange={setChosen} />
        {!(choice in PRESENCE) && (
          <Field label={t('Value')} hint={hint}>
            {isComparison ? <NumberInput name="value" required /> : <input name="value" />}
          </Field>
        )}
      </Form>
    </Dialog>
  );
}
