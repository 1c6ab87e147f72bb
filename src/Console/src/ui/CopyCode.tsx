import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Code } from './Card';

/** Code with a button that copies it. */
export function CopyCode({ value }: { value: string }): VNode {
  const code = useRef<HTMLDivElement>(null);
  const [isCopied, setIsCopied] = useState(false);

  function copy(): void {
    getSelection()?.selectAllChildren(code.current?.firstElementChild as Element);
    // navigator.clipboard needs HTTPS, which many internal installations lack.
    setIsCopied(document.execCommand('copy'));
  }

  return (
    <div ref={code} class="stack">
      <Code value={value} />
      <div class="row">
        <button type="button" class="primary" onClick={copy}>
          {isCopied ? t('Copied') : t('Copy')}
        </button>
      </div>
    </div>
  );
}
