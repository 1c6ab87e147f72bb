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
  /** A producer's key, or one for a proxy before Ingest; sent as `api_key` in the query. */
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
   * Each server and key has its own queue. A name here separates queues further, as when a proxy chooses the tenant by
   * a cookie. It also replaces a proxy's key in the queue's name, so that this key can change.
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

/** The absolute address that takes batches. It is the same for every spelling of `apiUrl`. */
export function batchUrl(apiUrl: string): string {
  const url = new URL(apiUrl, document.baseURI).href.replace(/\/+$/, '');
  if (url.endsWith('/events/batch')) return url;
  if (url.endsWith('/events')) return `${url}/batch`;
  return `${url}${/\/api\/v\d+$/.test(url) ? '' : '/api/v1'}/events/batch`;
}
