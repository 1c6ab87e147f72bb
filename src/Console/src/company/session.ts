// Starts, refreshes and ends the session of a company account.
import { ApiError } from '../api/ApiError';
import { type CompanySession, readCredential, saveCompanySession } from '../api/credential';
import { t } from '../i18n/messages';
import { navigate, pageUrl } from '../shell/location';
import { type Attempt, createAttempt, endSession, redeemCode, refreshTokens, type Tokens } from './provider';
import { createSession, deleteTokens, readTokens, withLock, writeTokens } from './tokenStore';

const PENDING_KEY = 'pipeline.sign-in';

interface Pending extends Attempt {
  returnTo: string;
  staySignedIn: boolean;
}

/** By the access token that they replace. Without this, a page's requests would time out one after another. */
const runningRefreshes = new Map<string, Promise<Tokens | undefined>>();

/** With `forceLogin`, the provider asks for an account even if it remembers one. */
export async function startSignIn(staySignedIn: boolean, forceLogin: boolean): Promise<void> {
  if (!isSecureContext) throw new Error(t('Company sign-in needs HTTPS. Open the console at its https:// address.'));
  const { attempt, url } = await createAttempt(forceLogin);
  const pending: Pending = { ...attempt, returnTo: location.href, staySignedIn };
  sessionStorage.setItem(PENDING_KEY, JSON.stringify(pending));
  location.assign(url);
}

/** Handles a redirect from the provider, and returns to the page where signing in started. */
export async function finishSignIn(): Promise<void> {
  const query = new URLSearchParams(location.search);
  const pending: Pending | null = JSON.parse(sessionStorage.getItem(PENDING_KEY) ?? 'null');
  sessionStorage.removeItem(PENDING_KEY);
  navigate(pending?.returnTo ?? pageUrl(''), { replace: true });
  if (pending?.state === query.get('state')) {
    const { name, tokens } = await redeemCode(pending, query);
    saveCompanySession(await createSession(name, tokens), pending.staySignedIn);
    return;
  }
  // The redirect after signing out has no state, and the Back button can repeat one that already succeeded.
  if (query.has('state') && !readCredential())
    throw new ApiError(0, 'sign_in_outdated', t('This sign-in is outdated or started in another tab. Sign in again.'));
}

/** Refreshes the token first if it expires soon, or if it is the one that the API has rejected. */
export async function getAccessToken(session: CompanySession, rejected?: string): Promise<string> {
  const stored = await readTokens(session);
  let tokens = stored;
  if (stored && (stored.access === rejected || Date.now() >= stored.refreshAt))
    tokens = await refresh(session, stored).catch(error => {
      if (stored.access !== rejected && Date.now() < stored.expiresAt) return stored;
      throw error;
    });
  if (!tokens) throw new ApiError(401, 'session_ended', t('Your session has ended. Sign in again.'));
  return tokens.access;
}

export async function signOut(session: CompanySession): Promise<void> {
  const tokens = await withLock(session, () => readTokens(session).finally(() => deleteTokens(session)));
  const url = await endSession(tokens).catch(() => {
    throw new ApiError(
      0,
      'provider_unavailable',
      t(
        "You are signed out of Pipeline, but not of your company account, because its sign-in service isn't responding.",
      ),
    );
  });
  if (url) location.assign(url);
}

function refresh(session: CompanySession, old: Tokens): Promise<Tokens | undefined> {
  const running =
    runningRefreshes.get(old.access) ??
    withLock(session, async () => {
      const current = await readTokens(session);
      // Another tab has refreshed or signed out while this one waited for the lock.
      if (current?.access !== old.access) return current;
      const tokens = await refreshTokens(current);
      await (tokens ? writeTokens(session, tokens) : deleteTokens(session));
      return tokens;
    }).finally(() => runningRefreshes.delete(old.access));
  runningRefreshes.set(old.access, running);
  return running;
}
