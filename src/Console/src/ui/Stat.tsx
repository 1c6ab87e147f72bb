import type { ComponentChildren, VNode } from 'preact';
import { t } from '../i18n/messages';
import { Definition, type Meaning } from './Definition';
import { formatNumber, formatPercent } from './format';

/** A row of headline numbers. */
export function Stats({ children }: { children: ComponentChildren }): VNode {
  return <dl class="stats">{children}</dl>;
}

interface StatProps extends Meaning {
  label: string;
  value: ComponentChildren;
  /** The line below the value, such as the previous period. */
  note?: ComponentChildren;
}

export function Stat({ label, value, note, ...meaning }: StatProps): VNode {
  return (
    <div class="stat">
      <dt>
        {label}
        <Definition label={label} {...meaning} />
      </dt>
      <dd class="stat-value">{value}</dd>
      {note && <dd class="muted small">{note}</dd>}
    </div>
  );
}

interface ChangeProps {
  current: number;
  previous: number;
  format?: (value: number) => string;
}

/**
 * "↑ 12% from 310", or nothing if the previous value is zero. It has no color, because more hours or fewer tasks are
 * neither good nor bad.
 */
export function Change({ current, previous, format = formatNumber }: ChangeProps): VNode | null {
  if (format(previous) === format(0)) return null;
  if (format(current) === format(previous)) return <>{t('Same as before')}</>;
  const change = Math.abs(current / previous - 1);
  // "1,400% from 3" and "100% from 2" say less than the two numbers alone.
  const percent = change >= 0.005 && change < 1 ? ` ${formatPercent(change)}` : '';
  return (
    <>
      {t('{change} from {previous}', {
        change: (current > previous ? '↑' : '↓') + percent,
        previous: format(previous),
      })}
    </>
  );
}

/** A bar for a share between 0 and 1. */
export function Progress({ value, label }: { value: number; label: string }): VNode {
  return <progress value={value} max={1} aria-label={label} />;
}
