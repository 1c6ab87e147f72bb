import { RETRY_AFTER_MS_MAX } from './limits.js';

/** What became of one event of a batch; the server lists only those that it did not accept. */
export interface Verdict {
  index: number;
  verdict: string;
  detail?: string;
}

export interface Answer {
  /** 0 where none came. */
  status: number;
  /** Verdicts of our server; undefined where the answer has none. */
  results?: Verdict[];
  /** Why our server refused the whole batch; undefined where the answer is no problem of ours. */
  refusal?: string;
  /** Those of the request's other keys that belong to the same tenant. */
  sameTenantKeys?: string[];
  retryAfterMs: number;
}

/** Seconds, or a date by the clock of who answers, if the browser shows it. */
export const retryAfterMs = (headers: Headers): number => {
  const value = headers.get('Retry-After') ?? '';
  const date = Date.parse(value) - (Date.parse(headers.get('Date') ?? '') || Date.now());
  return Math.min(Math.max(0, +value * 1000 || date || 0), RETRY_AFTER_MS_MAX);
};

export async function read(response: Response): Promise<Answer> {
  // A login page or a proxy answers, too, also with 200: only JSON of our form is an answer of the server.
  const json = await response.json().catch(() => undefined);
  const isProblem = `${json?.type}`.startsWith('urn:pipeline:problem:');
  const isOurs = isProblem || json?.status === 'success' || json?.status === 'partial';
  return {
    status: response.status,
    results: isOurs && Array.isArray(json.results) ? json.results : undefined,
    refusal: isProblem ? `${json.detail}` : undefined,
    sameTenantKeys: json?.same_tenant_keys,
    retryAfterMs: retryAfterMs(response.headers),
  };
}

/**
 * - `verdicts`: each event has its own.
 * - `halve`: the batch is too large for the server, or for somebody on the way.
 * - `drop`: the server rejects this one event as too large.
 * - `retry`: the server may accept it later.
 * - `odd`: as `retry`, with a warning. Whoever answered is not our server, or rejects the request itself.
 */
export type Decision = 'verdicts' | 'halve' | 'drop' | 'retry' | 'odd';

export function decide({ status, results, refusal }: Answer, events: number): Decision {
  if (results && (status === 200 || status === 422)) return 'verdicts';
  if (status === 413 && events > 1) return 'halve';
  if (status === 413 && refusal) return 'drop';
  return !status || status >= 500 || [408, 425, 429].includes(status) ? 'retry' : 'odd';
}
