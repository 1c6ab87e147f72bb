import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Field } from '../ui/Form';
import './access.css';

export function CopyField({ label, value }: { label: string; value: string }): VNode {
  const input = useRef<HTMLInputElement>(null);
  const [isCopied, setIsCopied] = useState(false);
  const action = isCopied ? t('Copied') : t('Copy');

  function copy(): void {
    input.current?.select();
    // navigator.clipboard needs HTTPS, which many internal installations lack.
    setIsCopied(document.execCommand('copy'));
  }

  return (
    <div class="copy-field">
      <Field label={label}>
        <input ref={input} readOnly value={value} />
      </Field>
      <button type="button" aria-label={`${action}: ${label}`} onClick={copy}>
        {action}
      </button>
    </div>
  );
}
