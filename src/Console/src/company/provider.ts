// The requests to the identity provider: OpenID Connect's authorization code flow with PKCE, as a public client.
import * as oauth from 'oauth4webapi';
import { ApiError } from '../api/ApiError';
import { t } from '../i18n/messages';
import { rootUrl } from '../shell/location';
import { type CompanySettings, companySettings, REDIRECT_PAGE } from './settings';

export interface Tokens {
  access: string;
  refresh?: string;
  id?: string;
  /** Both times are in milliseconds on this device's clock. */
  refreshAt: number;
  expiresAt: number;
}

/** The secrets that tie the provider's response to one request. */
export interface Attempt {
  state: string;
  nonce: string;
  verifier: string;
}

const [TIMEOUT_MS, REFRESH_MARGIN_MS, DEFAULT_LIFETIME_S] = [20_000, 60_000, 300];

const settings = companySettings as CompanySettings;
const issuer = new URL(settings.issuer);
const redirectUri = `${rootUrl}console/${REDIRECT_PAGE}`;
// A device's clock can be hours off. The ID token only supplies a name, and Ingest checks the access token's expiry.
const client: oauth.Client = { client_id: settings.client_id, [oauth.clockTolerance]: 86_400 };
// Ingest allows HTTP only for an issuer on a loopback address.
const options = { [oauth.allowInsecureRequests]: issuer.protocol === 'http:', [oauth.customFetch]: send };

export async function createAttempt(forceLogin: boolean): Promise<{ attempt: Attempt; url: URL }> {
  const server = await discover();
  const attempt = {
    state: oauth.generateRandomState(),
    nonce: oauth.generateRandomNonce(),
    verifier: oauth.generateRandomCodeVerifier(),
  };
  const url = endpointUrl(server.authorization_endpoint as string, {
    response_type: 'code',
    redirect_uri: redirectUri,
    scope: settings.scopes,
    // Auth0 issues an opaque token without this. A provider must ignore parameters that it doesn't know.
    audience: settings.audience,
    state: attempt.state,
    nonce: attempt.nonce,
    code_challenge: await oauth.calculatePKCECodeChallenge(attempt.verifier),
    code_challenge_method: 'S256',
    prompt: forceLogin ? 'login' : undefined,
  });
  return { attempt, url };
}

export async function redeemCode(attempt: Attempt, query: URLSearchParams): Promise<{ tokens: Tokens; name: string }> {
  const server = await discover();
  try {
    const response = await oauth.authorizationCodeGrantRequest(
      server,
      client,
      oauth.None(),
      oauth.validateAuthResponse(server, client, query, attempt.state),
      redirectUri,
      attempt.verifier,
      options,
    );
    const result = await oauth.processAuthorizationCodeResponse(server, client, response, {
      expectedNonce: attempt.nonce,
    });
    const claims = oauth.getValidatedIdTokenClaims(result) as oauth.IDToken;
    return { tokens: toTokens(result), name: `${claims.name ?? claims.preferred_username ?? claims.sub}` };
  } catch (error) {
    throw explain(error);
  }
}

/** Returns undefined if the session has ended. After an error, a later call can still succeed. */
export async function refreshTokens(tokens: Tokens): Promise<Tokens | undefined> {
  if (!tokens.refresh) return undefined;
  const server = await discover();
  try {
    const response = await oauth.refreshTokenGrantRequest(server, client, oauth.None(), tokens.refresh, options);
    return toTokens(await oauth.processRefreshTokenResponse(server, client, response), tokens);
  } catch (error) {
    if (error instanceof oauth.ResponseBodyError && error.error !== 'temporarily_unavailable') return undefined;
    throw explain(error);
  }
}

/** Revokes the refresh token and returns the provider's sign-out page. Not every provider offers both. */
export async function endSession(tokens?: Tokens): Promise<URL | undefined> {
  const server = await discover();
  if (tokens?.refresh && server.revocation_endpoint)
    // The token is already deleted here, so a failure must not keep the person from the sign-out page.
    await oauth.revocationRequest(server, client, oauth.None(), tokens.refresh, options).catch(() => {});
  return server.end_session_endpoint
    ? endpointUrl(server.end_session_endpoint, { id_token_hint: tokens?.id, post_logout_redirect_uri: redirectUri })
    : undefined;
}

async function discover(): Promise<oauth.AuthorizationServer> {
  try {
    const server = await oauth.processDiscoveryResponse(issuer, await oauth.discoveryRequest(issuer, options));
    // The Content-Security-Policy would block the request, which looks like an outage.
    if (new URL(server.token_endpoint as string).origin !== issuer.origin)
      // Not translated: it is for the operator.
      throw new Error(`the token endpoint ${server.token_endpoint} must be on the issuer's host.`);
    return server;
  } catch (error) {
    throw explain(error);
  }
}

async function send(url: string, request: RequestInit): Promise<Response> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(url, { ...request, cache: 'no-store', signal }).catch(() => undefined);
  if (response && response.status < 500 && response.status !== 429) return response;
  throw new ApiError(
    0,
    'provider_unavailable',
    t("Your company's sign-in service ({host}) isn't responding. Try again in a moment.", { host: issuer.host }),
  );
}

function endpointUrl(endpoint: string, params: Record<string, string | undefined>): URL {
  const url = new URL(endpoint);
  if (url.protocol !== 'https:' && url.protocol !== issuer.protocol)
    // Not translated: it is for the operator.
    throw explain(new Error(`${endpoint} must be an HTTPS URL.`));
  for (const [name, value] of Object.entries({ client_id: client.client_id, ...params }))
    if (value) url.searchParams.set(name, value);
  return url;
}

function toTokens(result: oauth.TokenEndpointResponse, previous?: Tokens): Tokens {
  const refresh = result.refresh_token ?? previous?.refresh;
  const lifetimeMs = (result.expires_in ?? DEFAULT_LIFETIME_S) * 1000;
  const expiresAt = Date.now() + lifetimeMs;
  const refreshAt = refresh ? expiresAt - Math.min(REFRESH_MARGIN_MS, lifetimeMs / 2) : expiresAt;
  return { access: result.access_token, refresh, id: result.id_token ?? previous?.id, refreshAt, expiresAt };
}

function explain(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError) {
    const reason = `${error.error_description || error.error}`.slice(0, 500);
    return new ApiError(0, 'sign_in_denied', t("Your company didn't sign you in: {reason}", { reason }));
  }
  return new ApiError(
    0,
    'sign_in_failed',
    t('Company sign-in failed. Tell your operator: {reason}', { reason: (error as Error).message }),
  );
}
