export interface Options {
  /** Where Ingest is: its address, also with `/api/v1`, `/events` or `/events/batch` at the end. */
  apiUrl: string;
  userId: string | number;
  projectId: string | number;
  /** The program that the user works with. */
  tool: string;
  /** The program's version. */
  version?: string;
  taskId?: string | number;
  /** Without it the tracker makes one, anew after 30 minutes without an event. */
  sessionId?: string;
  /** For a proxy before Ingest that asks for one; sent as `api_key` in the query. */
  apiKey?: string;
  /** `include` where a proxy before Ingest wants a cookie from another origin. */
  credentials?: RequestCredentials;
  /**
   * Sees each event before it is stored, right after the task that tracked it, and may change it. `false` or `null`
   * leaves it out.
   */
  beforeSend?: (event: TrackedEvent) => TrackedEvent | false | null | undefined;
  /**
   * Names of fields that never leave the page, at any depth of `data`. Their values are not copied: `beforeSend`
   * sees the page's own. A custom event keeps its own name.
   */
  deny?: readonly string[];
  /** Share of the samples of performance that are taken, 0 to 1. Default 1. Nothing else is sampled. */
  sampleRate?: number;
  /** Addresses of the requests that save the user's work: their times become `save_*` figures. */
  saves?: RegExp;
  /**
   * Pages of one origin share one queue, and each sends it to its own `apiUrl`. Tools that send to different servers, or
   * with keys of different tenants, need different names here. It is read once a page.
   */
  queue?: string;
}

export interface TrackedEvent {
  event_id: string;
  event_type: string;
  timestamp: string;
  user_id: string;
  project_id: string;
  task_id?: string;
  session_id?: string;
  tool?: string;
  data: Record<string, unknown>;
}

/** The address that takes batches. */
export function batchUrl(apiUrl: string): string {
  const url = apiUrl.replace(/\/+$/, '');
  if (url.endsWith('/events/batch')) return url;
  if (url.endsWith('/events')) return `${url}/batch`;
  return `${url}${/\/api\/v\d+$/.test(url) ? '' : '/api/v1'}/events/batch`;
}
