import type { ComponentChildren, VNode } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../i18n/messages';
import { Icon } from './Icon';

interface DialogProps {
  title: string;
  isWide?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal dialog that is open while it is rendered. */
export function Dialog({ title, isWide, onClose, children }: DialogProps): VNode {
  const id = useId();
  const dialog = useRef<HTMLDialogElement>(null);

  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    // The back button can show another job or project, and the dialog must not act on that one.
    const close = (): void => dialog.current?.close();
    addEventListener('popstate', close);
    return () => {
      removeEventListener('popstate', close);
      queueMicrotask(() => opener?.focus());
    };
  }, []);

  return (
    <dialog ref={dialog} class={isWide ? 'wide' : undefined} aria-labelledby={id} onClose={onClose}>
      <div class="stack">
        <h2 id={id}>{title}</h2>
        {children}
      </div>
      <button type="button" class="quiet close-button" aria-label={t('Close')} onClick={onClose}>
        <Icon name="close" />
      </button>
    </dialog>
  );
}
