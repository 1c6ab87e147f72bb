import { loadCompanySignIn } from '../company/load';
import { t } from '../i18n/messages';
import { requestTenant, rootUrl } from '../shell/location';
import { saveFile } from '../ui/files';
import { ApiError } from './ApiError';
import { type CompanySession, forgetRejectedCredential, readCompanySession, readCredential } from './credential';
import type { components, paths } from './schema';

/** A type of the OpenAPI document, such as `Schema<'PeopleTable'>`. */
export type Schema<Name extends keyof components['schemas']> = components['schemas'][Name];

type Method = 'get' | 'put' | 'post' | 'patch' | 'delete';

export type Route<M extends Method> = { [P in keyof paths]: M extends keyof paths[P] ? P : never }[keyof paths];

type Operation<M extends Method, P extends keyof paths> = paths[P][M & keyof paths[P]];

export type Input<M extends Method, P extends keyof paths> =
  Operation<M, P> extends { parameters: infer Parameters }
    ? Parameters & { body?: JsonOf<Operation<M, P> extends { requestBody?: infer Body } ? Body : never> | Blob }
    : never;

export type Result<M extends Method, P extends keyof paths> =
  Operation<M, P> extends { responses: infer Responses } ? JsonOf<Responses[keyof Responses]> : never;

type JsonOf<Message> = Message extends { content: { 'application/json': infer Json } } ? Json : undefined;

interface UntypedInput {
  path?: Record<string, unknown>;
  query?: Record<string, unknown>;
  body?: unknown;
}

/** Dispatched on `window` when the API rejects the key or token, for example because it has expired. */
export const UNAUTHORIZED = 'pipeline:unauthorized';

export async function request<M extends Method, P extends Route<M>>(
  method: M,
  route: P,
  input: Input<M, P>,
  signal?: AbortSignal,
): Promise<Result<M, P>> {
  const response = await send(method, route, input as UntypedInput, signal);
  return (response.status === 204 ? undefined : await response.json()) as Result<M, P>;
}

/**
 * Saves a response as a file. A plain link wouldn't send the key. A CSV file is always requested for a spreadsheet:
 * with a byte order mark, and with formulas escaped.
 */
export async function download<P extends Route<'get'>>(route: P, input: Input<'get', P>, name: string): Promise<void> {
  const { path, query } = input as UntypedInput;
  const csv = /\.csv$/i.test(name) && { format: 'csv', bom: true, escape_formulas: true };
  saveFile(await (await send('get', route, { path, query: { ...query, ...csv } })).blob(), name);
}

async function send(method: Method, route: string, input: UntypedInput, signal?: AbortSignal): Promise<Response> {
  // A browser resolves these segments even if they are escaped, so the request would reach another route.
  if (Object.values(input.path ?? {}).some(id => id === '.' || id === '..'))
    throw new ApiError(400, 'invalid_id', t("The ids “.” and “..” can't be part of a URL. Use another id."));
  const path = route.slice(1).replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(`${input.path?.[name]}`));
  const url = new URL(path, rootUrl);
  for (const [name, value] of Object.entries(input.query ?? {}))
    for (const item of [value].flat()) if (item !== undefined) url.searchParams.append(name, `${item}`);

  const headers = new Headers();
  const tenant = requestTenant();
  // Headers are bytes, and the server reads them as UTF-8.
  if (tenant) headers.set('X-Tenant', String.fromCharCode(...new TextEncoder().encode(tenant)));
  const isJson = input.body !== undefined && !(input.body instanceof Blob);
  if (isJson) headers.set('Content-Type', 'application/json');
  // Behind some proxies, only a type that a foreign page can't send shows that a POST comes from the console.
  else if (method === 'post' && ['', 'text/plain'].includes((input.body as Blob | undefined)?.type ?? ''))
    headers.set('Content-Type', input.body ? 'application/octet-stream' : 'application/json');
  const body = isJson ? JSON.stringify(input.body) : (input.body as Blob | undefined);

  const init = { method: method.toUpperCase(), headers, body, signal };
  // An invitation needs no credential, and must also work if a company session can't be refreshed.
  const credential = route === '/api/v1/access/redemption' ? null : readCredential();
  const session = readCompanySession(credential);
  try {
    return await (session ? fetchInSession(url, init, session) : fetchWith(url, init, credential));
  } catch (error) {
    if (isUnauthorized(error)) {
      forgetRejectedCredential(credential);
      dispatchEvent(new CustomEvent(UNAUTHORIZED, { detail: error }));
    }
    throw error;
  }
}

function isUnauthorized(error: unknown): boolean {
  return error instanceof ApiError && error.status === 401;
}

/** A request that gets 401 has had no effect, so it is safe to repeat it once with a new token. */
async function fetchInSession(
  url: URL,
  init: RequestInit,
  session: CompanySession,
  rejected?: string,
): Promise<Response> {
  const token = await (await loadCompanySignIn()).getAccessToken(session, rejected);
  return fetchWith(url, init, token).catch(error => {
    if (!isUnauthorized(error)) throw error;
    if (!rejected) return fetchInSession(url, init, session, token);
    // The session is kept, because the person must sign out of it to choose another account.
    throw new ApiError(
      403,
      error.code,
      t("Pipeline doesn't accept your company account. Your operator can find the reason in Ingest's log."),
    );
  });
}

async function fetchWith(url: URL, init: RequestInit, credential: string | null): Promise<Response> {
  const headers = new Headers(init.headers);
  // A key has its own header, because a proxy in front of Pipeline may use Authorization.
  if (credential?.startsWith('plk_')) headers.set('X-API-Key', credential);
  else if (credential) headers.set('Authorization', `Bearer ${credential}`);

  const response = await fetch(url, { ...init, headers }).catch(() => {
    throw new ApiError(
      0,
      'unreachable',
      t("Pipeline isn't responding. Check your connection and that Ingest is running."),
    );
  });
  if (response.ok) return response;
  const problem = (await response.json().catch(() => null)) ?? {};
  // Unless it accepts tokens, the API takes a Bearer value that isn't a key for a proxy's, and ignores it.
  if (problem.code === 'no_key' && credential)
    throw new ApiError(401, 'wrong_key', t("This isn't a valid API key. A key starts with plk_. Copy it again."));
  const message = problem.detail ?? t('The request failed with HTTP status {status}.', { status: response.status });
  const error = new ApiError(response.status, problem.code ?? 'unknown', message, problem);
  if (problem.detail) error.path = url.pathname;
  throw error;
}
