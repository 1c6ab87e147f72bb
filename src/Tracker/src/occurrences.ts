import { textOf, warnOnce } from './warnings.js';

export interface Occurrences {
  drop: { count: number; reason: 'full' | 'opted_out' | 'refused' | 'rejected' };
  error: { message: string };
  flush: { accepted: number };
}

export type Handler<Name extends keyof Occurrences> = (occurrence: Occurrences[Name]) => void;

export interface Stats {
  /** Events that this page recorded. */
  recorded: number;
  /** Those of them that were stored so that they outlive the page. */
  stored: number;
  /** Events that the server acknowledged to this page, also those of other tabs and earlier visits. */
  accepted: number;
  /** Events that this page gave up, also those of others. */
  dropped: number;
}

/** Of this page, which has one tracker. */
export const stats: Stats = { recorded: 0, stored: 0, accepted: 0, dropped: 0 };

const handlers = new Map<string, Set<Handler<never>>>();

/** @returns What ends it. */
export const on = <Name extends keyof Occurrences>(name: Name, handler: Handler<Name>): (() => void) => {
  const known = handlers.get(name) ?? new Set();
  handlers.set(name, known.add(handler));
  return () => known.delete(handler);
};

function tell<Name extends keyof Occurrences>(name: Name, occurrence: Occurrences[Name]): void {
  handlers.get(name)?.forEach(handler => {
    try {
      (handler as Handler<Name>)(occurrence);
    } catch (error) {
      warnOnce(`a handler of '${name}' failed: ${textOf(error)}`);
    }
  });
}

/** @param kind What counts as the same failure in the console. Handlers are told of each. */
export function fail(error: unknown, kind?: string): void {
  const message = textOf(error);
  warnOnce(message, kind);
  tell('error', { message });
}

export function countDropped(count: number, reason: Occurrences['drop']['reason']): void {
  stats.dropped += count;
  if (count) tell('drop', { count, reason });
}

export function countAccepted(accepted: number): void {
  stats.accepted += accepted;
  tell('flush', { accepted });
}
