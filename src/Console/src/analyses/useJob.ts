import { useEffect } from 'preact/hooks';
import type { Schema } from '../api/client';
import { type Query, useQuery } from '../api/useQuery';

const POLL_MS = 500;

/** Reads a job until it has finished. */
export function useJob(id: string): Query<Schema<'JobDetails'>> {
  const job = useQuery('/api/v1/task/{id}', { path: { id } });
  useEffect(() => {
    if (job.data?.finished_at !== null) return;
    const timer = setTimeout(job.reload, POLL_MS);
    return () => clearTimeout(timer);
  }, [job.data, job.error]);
  return job;
}
