import type { VNode } from 'preact';
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import { UNAUTHORIZED } from '../api/client';
import {
  forgetCredential,
  forgetRejectedCredential,
  readCompanySession,
  readCredential,
  signOuts,
} from '../api/credential';
import { lacksOperationsApi, loadIdentity, me } from '../api/identity';
import { useAsync } from '../api/useQuery';
import { loadCompanySignIn } from '../company/load';
import { companySettings, REDIRECT_PAGE } from '../company/settings';
import { API_TEXT_LOADED } from '../i18n/apiText';
import { ENGLISH, rich, t } from '../i18n/messages';
import { Banner, Empty, ErrorMessage } from '../ui/Messages';
import { currentUrl, followLink, NAVIGATED, navigate, pageName, pageUrl, param, requestTenant } from './location';
import { Navigation } from './Navigation';
import { OperationsHint } from './OperationsHint';
import { Page } from './Page';
import { homePage, needsOperationsApi, PAGES } from './pages';
import { SignIn } from './SignIn';
import { timeZone } from './selection';
import './shell.css';

interface Session {
  number: number;
  rejection?: ApiError;
  /** What the console is doing at the identity provider. */
  progress?: string;
}

export function App(): VNode | null {
  const [, setUrl] = useState(location.href);
  const [, setDownloads] = useState(0);
  const [session, setSession] = useState<Session>({
    number: 0,
    progress: companySettings && pageName() === REDIRECT_PAGE ? t('Signing in…') : undefined,
  });
  const sessionKey = `${session.number} ${requestTenant()}`;
  const identity = useAsync(session.progress ? null : sessionKey, signal => loadIdentity(signal).then(() => true));
  const restart = (): void => setSession(last => ({ number: last.number + 1 }));
  const fail = (rejection: ApiError): void => setSession(last => ({ number: last.number + 1, rejection }));

  useLayoutEffect(() => {
    for (const type of [NAVIGATED, 'popstate']) addEventListener(type, () => setUrl(location.href));
    addEventListener(API_TEXT_LOADED, () => setDownloads(count => count + 1));
    addEventListener('click', followLink);
    addEventListener(UNAUTHORIZED, event => {
      if (readCredential()) return restart();
      setSession(last => ({ ...last, rejection: last.rejection ?? (event as CustomEvent<ApiError>).detail }));
    });
    signOuts.addEventListener('message', ({ data: credential }) => {
      forgetRejectedCredential(credential);
      if (!readCredential()) restart();
    });
    if (session.progress)
      loadCompanySignIn()
        .then(company => company.finishSignIn())
        .then(restart, fail);
  }, []);

  function signOut(): void {
    const companySession = readCompanySession();
    signOuts.postMessage(readCredential());
    forgetCredential();
    navigate(pageUrl('', { project: null, tenant: null, tz: null }));
    if (companySession) {
      setSession(last => ({ ...last, progress: t('Signing out…') }));
      loadCompanySignIn()
        .then(company => company.signOut(companySession))
        .then(restart, fail);
    } else restart();
  }

  if (session.progress)
    return (
      <main class="centered" aria-busy="true">
        <h1>{session.progress}</h1>
      </main>
    );
  if (session.rejection)
    return <SignIn error={session.rejection.code === 'no_key' ? undefined : session.rejection} onSubmit={restart} />;
  if (identity.error)
    return (
      <main class="centered">
        <h1>Pipeline</h1>
        <ErrorMessage error={identity.error} onRetry={identity.reload} />
        {(readCredential() || requestTenant()) && (
          <button type="button" onClick={signOut}>
            {t('Sign out')}
          </button>
        )}
      </main>
    );
  return identity.data ? (
    <div class="shell" key={sessionKey}>
      <Navigation onSignOut={signOut} />
      <Main />
    </div>
  ) : null;
}

function Main(): VNode {
  const entry = pageName() ? PAGES.find(page => page.name === pageName()) : homePage();
  const main = useRef<HTMLElement>(null);
  const shownPage = useRef(entry);
  const [error, resetError] = useErrorBoundary();

  // With the zone in the URL, a shared link shows the same numbers to everyone.
  useLayoutEffect(() => {
    if (entry && param('tz') !== timeZone()) navigate(currentUrl({ tz: timeZone() }), { replace: true });
    if (entry && !pageName()) navigate(pageUrl(entry.name), { replace: true });
  });

  useEffect(() => {
    if (error) resetError();
    if (shownPage.current === entry) return;
    shownPage.current = entry;
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [location.href]);

  return (
    <main id="main" ref={main} tabIndex={-1} lang={entry?.isEnglish && entry.isAllowed() ? ENGLISH : undefined}>
      {error ? (
        <Page title={t('This page failed')}>
          {error instanceof ApiError ? (
            // Browsers may remember a failed import, so only a reload tries it again.
            <ErrorMessage error={error} onRetry={() => location.reload()} />
          ) : (
            <Banner tone="bad">
              {t('Reload the page. If it fails again, report this message: {error}', { error: `${error}` })}
            </Banner>
          )}
        </Page>
      ) : me.scopes.length === 0 ? (
        <Page title={t('No access')}>
          <Empty title={t('Your account has no role in Pipeline')}>
            {t('Ask your administrator for a role. Then sign out and sign in again.')}
          </Empty>
        </Page>
      ) : entry?.isAllowed() ? (
        <entry.component key={entry.name} />
      ) : entry?.needsKeys && !me.requires_key ? (
        <Page title={entry.menu?.label ?? t('No access')}>
          <Empty title={t('This page needs API keys')}>
            {rich('Without keys, nobody signs in. To use them, start both hosts with <code>{setting}</code>.', {
              code: text => <code>{text}</code>,
              setting: 'Pipeline__Auth__Mode=Keys',
            })}
          </Empty>
        </Page>
      ) : entry && (needsOperationsApi(entry) || !me.requires_key) && lacksOperationsApi() ? (
        <Page title={entry.menu?.label ?? t('No access')}>
          <Empty title={t('The operations API is off')}>
            <OperationsHint />
          </Empty>
        </Page>
      ) : entry || !pageName() ? (
        <Page title={t('No access')}>
          <Empty title={t("Your role doesn't allow this page")}>
            {t('Choose a page from the menu, or ask your operator for another role.')}
          </Empty>
        </Page>
      ) : (
        <Page title={t('Page not found')}>
          <Empty title={t('There is no page at this address')}>{t('Choose a page from the menu.')}</Empty>
        </Page>
      )}
    </main>
  );
}
