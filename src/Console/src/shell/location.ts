// The URL holds all state that a link should carry: /console/PAGE?project=…&period=…&tz=…

export type Params = Record<string, string | number | null | undefined>;

/** These parameters stay in the URL when the user moves to another page. */
const SHARED_PARAMS = ['project', 'period', 'from', 'to', 'tz', 'tenant'];

const CONSOLE_PATH = /console(?:\/([^/]*))?$/i;

/** Dispatched on `window` after `navigate`. */
export const NAVIGATED = 'pipeline:navigated';

/** Ingest's address, including the path prefix of a proxy. */
export const rootUrl = new URL(location.origin + location.pathname.replace(CONSOLE_PATH, ''));

export function pageName(): string {
  return CONSOLE_PATH.exec(location.pathname)?.[1] ?? '';
}

export function param(name: string): string | undefined {
  return new URLSearchParams(location.search).get(name) || undefined;
}

/** The tenant that requests name. That of an opened job applies only to its page, and the selected one to all pages. */
export function requestTenant(): string | undefined {
  return param('job_tenant') ?? param('tenant');
}

/** The address of a page, with the shared parameters. A null value removes a parameter. */
export function pageUrl(page: string, params: Params = {}): string {
  return buildUrl(page, { ...Object.fromEntries(SHARED_PARAMS.map(name => [name, param(name)])), ...params });
}

/** The current address with some parameters changed. */
export function currentUrl(params: Params): string {
  return buildUrl(pageName(), { ...Object.fromEntries(new URLSearchParams(location.search)), ...params });
}

export function navigate(url: string, { replace = false } = {}): void {
  history[replace ? 'replaceState' : 'pushState'](null, '', url);
  dispatchEvent(new Event(NAVIGATED));
}

export function setParams(params: Params): void {
  navigate(currentUrl(params));
}

/** Makes every link to a page of the console navigate without reloading. */
export function followLink(event: MouseEvent): void {
  const link = (event.target as Element).closest('a');
  const isPlainClick = !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey || event.defaultPrevented);
  if (
    !link ||
    !isPlainClick ||
    link.target ||
    link.download ||
    link.hash ||
    !link.href.startsWith(`${rootUrl}console/`)
  )
    return;
  event.preventDefault();
  navigate(link.href);
}

function buildUrl(page: string, params: Params): string {
  const url = new URL(`console/${page}`, rootUrl);
  for (const [name, value] of Object.entries(params))
    if (value !== null && value !== undefined && value !== '') url.searchParams.set(name, `${value}`);
  return url.href;
}
