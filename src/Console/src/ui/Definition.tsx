import type { VNode } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { useQuery } from '../api/useQuery';
import { codeText } from '../i18n/codeText';
import { t } from '../i18n/messages';
import { Icon } from './Icon';

/** What a number means: a sentence, the name of a metric in the API's catalog, or both. */
export interface Meaning {
  /** A function is called only when the definition is opened, which can save a download. */
  definition?: string | (() => string);
  metric?: string;
}

const [WIDTH_PX, MARGIN_PX] = [320, 8];

/** A button beside a label that shows the definition. */
export function Definition({ label, definition, metric }: Meaning & { label: string }): VNode | null {
  const id = useId();
  const popover = useRef<HTMLSpanElement>(null);
  const [isOpen, setIsOpen] = useState(false);
  const catalog = useQuery('/api/v1/metrics/definitions', isOpen && metric ? {} : null).data;
  const entry = catalog && [...catalog.metrics, ...catalog.quality].find(({ name }) => name === metric);
  if (!definition && !metric) return null;

  function place(button: Element): void {
    const { left, top, bottom } = button.getBoundingClientRect();
    const opensUp = bottom > innerHeight * 0.6;
    Object.assign(popover.current?.style ?? {}, {
      left: `${Math.max(MARGIN_PX, Math.min(left - WIDTH_PX / 2, innerWidth - WIDTH_PX - 3 * MARGIN_PX))}px`,
      top: opensUp ? 'auto' : `${bottom + MARGIN_PX}px`,
      bottom: opensUp ? `${innerHeight - top + MARGIN_PX}px` : 'auto',
    });
  }

  return (
    <>
      <button
        type="button"
        class="definition-button"
        aria-label={t('Definition of {label}', { label })}
        popovertarget={id}
        onClick={event => place(event.currentTarget)}
      >
        <Icon name="info" />
      </button>
      <span
        id={id}
        ref={popover}
        class="definition"
        popover="auto"
        role="status"
        onToggle={e => setIsOpen(e.newState === 'open')}
      >
        {isOpen && (
          <>
            <strong>{label}</strong>
            {definition && <span>{typeof definition === 'string' ? definition : definition()}</span>}
            {entry && <span class={definition && 'muted'}>{codeText('metric', entry.name) ?? entry.text}</span>}
            {entry && <code>{entry.formula ? `${entry.name} = ${entry.formula}` : entry.name}</code>}
          </>
        )}
      </span>
    </>
  );
}
