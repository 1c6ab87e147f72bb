import { useEffect } from 'preact/hooks';
import { type Input, type Result, type Route, request } from './client';
import { type Query, useAsync } from './useQuery';

const WORK_CHANGED = 'pipeline:work';
const [FAST_REFRESH_MS, FAST_PERIOD_MS, REFRESH_MS] = [1000, 20_000, 20_000];

let changedAt = 0;

/** Refreshes the live queries after a request that changes work. Even one that fails may have changed some. */
export function changeWork<Data>(change: Promise<Data>): Promise<Data> {
  return change.finally(() => {
    changedAt = Date.now();
    dispatchEvent(new Event(WORK_CHANGED));
  });
}

export function useLiveQuery<P extends Route<'get'>>(route: P, input: Input<'get', P>): Query<Result<'get', P>> {
  return useLive(JSON.stringify([route, input]), signal => request('get', route, input, signal));
}

/** A query that keeps refreshing. It is faster after a change, because work is stored a little after it is accepted. */
export function useLive<Data>(key: string | null, load: (signal: AbortSignal) => Promise<Data>): Query<Data> {
  const query = useAsync(key, load, Date.now() - changedAt < FAST_PERIOD_MS ? FAST_REFRESH_MS : REFRESH_MS);
  useEffect(() => {
    addEventListener(WORK_CHANGED, query.reload);
    return () => removeEventListener(WORK_CHANGED, query.reload);
  }, []);
  return query;
}
