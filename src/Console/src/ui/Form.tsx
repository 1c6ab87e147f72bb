import type { ComponentChildren, VNode } from 'preact';
import { useAction } from '../api/useAction';
import { t } from '../i18n/messages';
import { ErrorMessage } from './Messages';

interface FormProps {
  submitLabel: string;
  /** Marks an action that can't be undone. */
  isDestructive?: boolean;
  /** Gets the values of the named inputs. If it throws, the form shows the error and keeps the values. */
  onSubmit: (values: Record<string, string>) => unknown;
  onCancel?: () => void;
  children?: ComponentChildren;
}

export function Form({ submitLabel, isDestructive, onSubmit, onCancel, children }: FormProps): VNode {
  const action = useAction(onSubmit);
  return (
    <form
      class="stack"
      onSubmit={event => {
        event.preventDefault();
        action.run(Object.fromEntries(new FormData(event.currentTarget)) as Record<string, string>);
      }}
    >
      {children}
      <ErrorMessage error={action.error} />
      <div class="row">
        <button type="submit" class={isDestructive ? 'danger' : 'primary'} aria-busy={action.isRunning}>
          {submitLabel}
        </button>
        {onCancel && (
          <button type="button" onClick={onCancel}>
            {t('Cancel')}
          </button>
        )}
      </div>
    </form>
  );
}

export function Field({
  label,
  hint,
  children,
}: {
  label: string;
  hint?: ComponentChildren;
  children: ComponentChildren;
}): VNode {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the children are the control.
    <label class="field">
      <span class="strong">{label}</span>
      {children}
      {hint && <span class="muted small">{hint}</span>}
    </label>
  );
}

interface ActionButtonProps {
  onClick: () => unknown;
  class?: string;
  label?: string;
  children: ComponentChildren;
}

/** A button whose work takes time and can fail. */
export function ActionButton({ onClick, class: className, label, children }: ActionButtonProps): VNode {
  const action = useAction(onClick);
  return (
    <>
      <button
        type="button"
        class={className}
        aria-label={label}
        aria-busy={action.isRunning}
        onClick={() => action.run()}
      >
        {children}
      </button>
      <ErrorMessage error={action.error} />
    </>
  );
}

interface ChoiceProps<Value> {
  label: string;
  options: [value: Value, label: string][];
  value: Value;
  onChange: (value: Value) => void;
}

/** A few options side by side, of which one is selected. */
export function Choice<Value>({ label, options, value, onChange }: ChoiceProps<Value>): VNode {
  return (
    <fieldset class="choice" aria-label={label}>
      {options.map(([option, text]) => (
        <button key={text} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}
