import type { Options } from './options.js';

export type UserId = Options['userId'] | undefined;

/** Without a user id after it, the key applies to everybody who uses this browser. */
const KEY = 'pipeline-tracker opted out';

/** By key. Reading `localStorage` for each event would be slow. */
let answers: Record<string, boolean> = {};

const keyOf = (userId: UserId): string => `${KEY} ${userId ?? ''}`.trim();

function isSet(key: string): boolean {
  try {
    answers[key] ??= !!localStorage[key];
  } catch {
    answers[key] = false;
  }
  return answers[key];
}

/** Kept for all tabs and visits; where storage is forbidden, for this page. */
export const hasOptedOut = (userId?: UserId): boolean => isSet(KEY) || isSet(keyOf(userId));

export const setOptedOut = (value: boolean, userId?: UserId): void => {
  const key = keyOf(userId);
  answers[key] = value;
  try {
    if (value) localStorage[key] = 'yes';
    else delete localStorage[key];
  } catch {
    // This page knows.
  }
};

/** Another tab changed `localStorage`: this key, or everything. Where that is full only this page knows the answer. */
export function askAgain({ key }: StorageEvent): void {
  if (key) delete answers[key];
  else answers = {};
}
