import type { ComponentChildren, VNode } from 'preact';
import type { Query } from '../api/useQuery';
import { apiText } from '../i18n/apiText';
import { t } from '../i18n/messages';
import { Icon, type IconName } from './Icon';

/** Colors other than the accent only ever show a state, and always come with words. */
export type Tone = 'neutral' | 'accent' | 'good' | 'warn' | 'bad';

const ICONS: Record<Tone, IconName> = { neutral: 'info', accent: 'info', good: 'check', warn: 'alert', bad: 'alert' };

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: ComponentChildren }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}

interface BannerProps {
  tone: Tone;
  /** The answer of a page, in one large sentence. */
  title?: ComponentChildren;
  action?: ComponentChildren;
  children?: ComponentChildren;
}

export function Banner({ tone, title, action, children }: BannerProps): VNode {
  return (
    <div class={`banner ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Icon name={ICONS[tone]} />
      <div>
        {title && <p class="banner-title">{title}</p>}
        {children}
      </div>
      {action}
    </div>
  );
}

export function ErrorMessage({ error, onRetry }: { error?: Error; onRetry?: () => void }): VNode | null {
  const retry = onRetry && (
    <button type="button" onClick={onRetry}>
      {t('Try again')}
    </button>
  );
  return error ? (
    <Banner tone="bad" action={retry}>
      {apiText(error.message)}
    </Banner>
  ) : null;
}

/** The children say what to do next. */
export function Empty({ title, children }: { title: string; children: ComponentChildren }): VNode {
  return (
    <div class="empty">
      <p class="strong">{title}</p>
      <div class="muted">{children}</div>
    </div>
  );
}

/** Shows a placeholder, the error or the data of a query. After a failed refresh, it shows the error and the last data. */
export function Load<Data>({
  query,
  children,
}: {
  query: Query<Data>;
  children: (data: Data) => ComponentChildren;
}): VNode {
  return (
    <>
      <ErrorMessage error={query.error} onRetry={query.reload} />
      {query.data !== undefined
        ? children(query.data)
        : !query.error && <div class="placeholder" role="status" aria-busy="true" aria-label={t('Loading')} />}
    </>
  );
}
