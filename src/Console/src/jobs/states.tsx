import type { VNode } from 'preact';
import { Badge, type Tone } from '../ui/Messages';

export const REFRESH_MS = 5000;

/** The API's states in plain words. Its `failed` is a step before a retry, and `abandoned` is the final failure. */
export const STATES: Record<string, [label: string, tone: Tone]> = {
  submitted: ['Submitted', 'neutral'],
  queued: ['Queued', 'neutral'],
  scheduled: ['Starting', 'accent'],
  running: ['Running', 'accent'],
  failed: ['Attempt failed', 'warn'],
  retrying: ['Retrying', 'warn'],
  completed: ['Completed', 'good'],
  abandoned: ['Failed', 'bad'],
  cancelled: ['Cancelled', 'neutral'],
};

export function describeState(state: string): [label: string, tone: Tone] {
  return STATES[state] ?? [state, 'neutral'];
}

export function StateBadge({ state }: { state: string }): VNode {
  const [label, tone] = describeState(state);
  return <Badge tone={tone}>{label}</Badge>;
}
