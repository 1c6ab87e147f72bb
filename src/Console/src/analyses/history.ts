// The jobs that this browser has submitted. Inputs, results and people's ids stay on the server, where erasures apply.
import { me } from '../api/identity';

export interface RememberedJob {
  id: string;
  algorithm: string;
  submittedAt: string;
  /** Empty unless the job reads stored data. */
  metric: string;
  project: string;
}

export const JOBS_MAX = 50;

const FIELDS: (keyof RememberedJob)[] = ['id', 'algorithm', 'submittedAt', 'metric', 'project'];

const storageKey = (): string => `pipeline.jobs.${JSON.stringify([me.tenant, me.name])}`;

/** Newest first. Damaged entries are left out. */
export function rememberedJobs(): RememberedJob[] {
  try {
    const jobs: RememberedJob[] = JSON.parse(localStorage.getItem(storageKey()) ?? '[]');
    return jobs.filter(job => FIELDS.every(field => typeof job?.[field] === 'string'));
  } catch {
    return [];
  }
}

export function rememberJob(job: RememberedJob): void {
  save([job, ...rememberedJobs()]);
}

export function forgetJob(id: string): void {
  save(rememberedJobs().filter(job => job.id !== id));
}

function save(jobs: RememberedJob[]): void {
  try {
    localStorage.setItem(storageKey(), JSON.stringify(jobs.slice(0, JOBS_MAX)));
  } catch {
    // Storage may be full or turned off. The URL still has the job's id.
  }
}
