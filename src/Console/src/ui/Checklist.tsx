import type { VNode } from 'preact';
import { t } from '../i18n/messages';

interface ChecklistProps {
  label: string;
  options: [id: string, name: string][];
  selected: string[];
  onChange: (selected: string[]) => void;
}

export function Checklist({ label, options, selected, onChange }: ChecklistProps): VNode {
  const hasAll = selected.length === options.length;
  const toggle = (id: string): void =>
    onChange(selected.includes(id) ? selected.filter(other => other !== id) : [...selected, id]);
  return (
    <div class="field">
      <div class="row spread">
        <span class="strong">{label}</span>
        <button type="button" class="quiet" onClick={() => onChange(hasAll ? [] : options.map(([id]) => id))}>
          {hasAll ? t('Select none') : t('Select all')}
        </button>
      </div>
      <fieldset class="checklist" aria-label={label}>
        {options.map(([id, name]) => (
          <label key={id} class="row">
            <input type="checkbox" checked={selected.includes(id)} onChange={() => toggle(id)} /> <bdi>{name}</bdi>
          </label>
        ))}
      </fieldset>
    </div>
  );
}
