import type { VNode } from 'preact';
import { toOptions } from '../ui/options';
import { type EventField, isEdited, type Mode } from './patch';

const MODES: Record<Mode, string> = { text: 'Text', json: 'Number or JSON', copy: 'Copy of field', remove: 'Remove' };

interface FieldEditorProps {
  fields: EventField[];
  onChange: (fields: EventField[]) => void;
}

export function FieldEditor({ fields, onChange }: FieldEditorProps): VNode {
  return (
    <>
      <div class="field-editor">
        {fields.map((field, index) => {
          const change = (changes: Partial<EventField>): void => onChange(fields.with(index, { ...field, ...changes }));
          const name = field.name || 'the new field';
          return (
            <div key={index} class={isEdited(field) ? 'edited' : undefined}>
              {field.original ? (
                <code>{field.name}</code>
              ) : (
                <input
                  aria-label="Name of the new field"
                  placeholder="data.name"
                  value={field.name}
                  onInput={e => change({ name: e.currentTarget.value })}
                />
              )}
              <select
                aria-label={`Type of ${name}`}
                value={field.mode}
                onChange={e => change({ mode: e.currentTarget.value as Mode })}
              >
                {toOptions(Object.entries(MODES))}
              </select>
              <textarea
                aria-label={`Value of ${name}`}
                rows={1}
                placeholder={field.mode === 'copy' ? "The other field's name" : field.original ? '' : 'Enter a value'}
                value={field.text}
                disabled={field.mode === 'remove'}
                onInput={e => change({ text: e.currentTarget.value })}
              />
            </div>
          );
        })}
      </div>
      <div>
        <button type="button" onClick={() => onChange([...fields, { name: '', mode: 'text', text: '' }])}>
          Add a field
        </button>
      </div>
    </>
  );
}
