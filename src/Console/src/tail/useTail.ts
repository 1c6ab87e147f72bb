import { useEffect, useState } from 'preact/hooks';
import { type Input, request, type Schema } from '../api/client';
import { type Query, useAsync } from '../api/useQuery';

export type Filter = Input<'get', '/api/v1/ops/tail'>['query'];
type TailPage = Schema<'TailPage'>;

export const ENTRIES_MAX = 200;
const [FIRST_ENTRIES, POLL_MS, CATCH_UP_MS] = [25, 1000, 50];

/** Polls the tail and collects its entries, newest first. Mount it again to change the filter. */
export function useTail(filter: Filter, isPaused: boolean): Query<TailPage> {
  const [shown, setShown] = useState<TailPage>();

  async function poll(signal: AbortSignal): Promise<TailPage> {
    const query = { ...filter, last: FIRST_ENTRIES, cursor: shown?.next_cursor };
    const page = await request('get', '/api/v1/ops/tail', { query }, signal);
    const entries = [...page.entries.toReversed(), ...(shown?.entries ?? [])].slice(0, ENTRIES_MAX);
    return { ...page, entries, skipped: page.skipped || Boolean(shown?.skipped) };
  }

  const polled = useAsync(isPaused && shown ? null : 'tail', poll, shown?.more ? CATCH_UP_MS : POLL_MS);
  useEffect(() => {
    if (polled.data) setShown(polled.data);
  }, [polled.data]);
  return { ...polled, data: shown };
}
