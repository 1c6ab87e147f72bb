import type { ComponentChildren, VNode } from 'preact';
import { ApiError } from '../api/ApiError';
import type { Query } from '../api/useQuery';
import { apiText } from '../i18n/apiText';
import { codeText } from '../i18n/codeText';
import { ENGLISH, language, t } from '../i18n/messages';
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

/** In English, an error of the API is its detail. Other languages put the title of its code first. */
export function ErrorDetail({ code, detail, text = detail }: { code: string; detail: string; text?: string }): VNode {
  const title = codeText('error', code) ?? codeText('error', 'unknown');
  return (
    <>
      {title && <strong lang={language}>{title} </strong>}
      <span lang={text === detail ? ENGLISH : language}>{text}</span>
    </>
  );
}

interface ErrorProps {
  error?: Error;
  /** Rewords or translates the detail of an error about imports or pay. */
  reword?: (detail: string) => string;
}

export function ErrorText({ error, reword = apiText }: ErrorProps): ComponentChildren {
  if (!(error instanceof ApiError && error.path)) return error?.message;
  const text = /\/api\/v1\/(sources|label-sources|imports|pay)\b/.test(error.path) ? reword(error.message) : undefined;
  return <ErrorDetail code={error.code} detail={error.message} text={text} />;
}

export function ErrorMessage({ error, reword, onRetry }: ErrorProps & { onRetry?: () => void }): VNode | null {
  const retry = onRetry && (
    <button type="button" onClick={onRetry}>
      {t('Try again')}
    </button>
  );
  return error ? (
    <Banner tone="bad" action={retry}>
      <ErrorText error={error} reword={reword} />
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
