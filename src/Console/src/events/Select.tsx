import type { VNode } from 'preact';
import { Field } from '../ui/Form';
import { toOptions } from '../ui/options';
import { keyName } from './groups';

export type Option = [value: string, label: string];

interface SelectProps {
  label: string;
  value: string;
  options: Option[];
  onChange: (value: string) => void;
}

export function Select({ label, value, options, onChange }: SelectProps): VNode {
  return (
    <Field label={label}>
      <select value={value} onChange={e => onChange(e.currentTarget.value)}>
        {toOptions(options)}
      </select>
    </Field>
  );
}

/** The selected key stays in the list, even if no event of this period has it. */
export function keyOptions(keys: string[], selected?: string): Option[] {
  return [...new Set(keys.concat(selected || []))].map(key => [key, keyName(key)]);
}
