import { useEffect, useState } from 'preact/hooks';
import { type Input, type Result, type Route, request } from './client';

const REFRESH_TIMEOUT_MS = 60_000;

export interface Query<Data> {
  /** Undefined until the first response for the current input. A failed refresh keeps the last data. */
  data?: Data;
  error?: Error;
  reload: () => void;
}

/** Sends a GET request, and again whenever the input changes. With a null input, it sends nothing. */
export function useQuery<P extends Route<'get'>>(
  route: P,
  input: Input<'get', P> | null,
  refreshMs?: number,
): Query<Result<'get', P>> {
  const key = input && JSON.stringify([route, input]);
  return useAsync(key, signal => request('get', route, input as Input<'get', P>, signal), refreshMs);
}

/** Runs `load` whenever `key` changes, and `refreshMs` after each result while the tab is visible. */
export function useAsync<Data>(
  key: string | null,
  load: (signal: AbortSignal) => Promise<Data>,
  refreshMs?: number,
): Query<Data> {
  const [state, setState] = useState<{ key?: string; data?: Data; error?: Error }>({});
  const [run, setRun] = useState(0);
  const reload = (): void => setRun(count => count + 1);

  useEffect(() => {
    if (key === null) return;
    const controller = new AbortController();
    const { signal } = controller;
    // Otherwise a refresh that hangs would leave old numbers on the page without a warning.
    load(refreshMs ? AbortSignal.any([signal, AbortSignal.timeout(REFRESH_TIMEOUT_MS)]) : signal).then(
      data => signal.aborted || setState({ key, data }),
      error => signal.aborted || setState(last => ({ key, error, data: last.key === key ? last.data : undefined })),
    );
    return () => controller.abort();
  }, [key, run]);

  useEffect(() => {
    if (!refreshMs || state.key !== key) return;
    const timer = setInterval(() => {
      if (document.hidden) return;
      clearInterval(timer);
      reload();
    }, refreshMs);
    return () => clearInterval(timer);
  }, [key, state, refreshMs]);

  return state.key === key ? { data: state.data, error: state.error, reload } : { reload };
}
