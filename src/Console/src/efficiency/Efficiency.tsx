import type { VNode } from 'preact';

/** Objects, pace, rework and model assistance in the selected period and project, of one person or of everyone. */
export function Efficiency(_: { userId?: string }): VNode | null {
  return null;
}
