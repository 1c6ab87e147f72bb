import { IDLE_MS, INPUT_PERIODS_MAX } from './limits.js';

/** Pointer events cover mouse, pen and touch, but end when a finger starts to scroll. */
const TYPES = ['pointerdown', 'pointermove', 'touchmove', 'keydown', 'wheel'];

/**
 * Watches the user's input for the rest of the page's life. It records only the time, never the key, text or element.
 *
 * @returns A function that tests whether there was input within 60 s before a time.
 */
export function watchInput(onInput: (now: number) => void): (at: number) => boolean {
  /** The periods without a pause, newest first. An event can be tracked long after it ended. */
  const periods: [first: number, last: number][] = [];
  const covers = ([first, last]: [number, number], at: number): boolean => at >= first && at - last <= IDLE_MS;
  const listener = ({ isTrusted }: Event): void => {
    // A script can dispatch events from a timer.
    if (!isTrusted) return;
    const now = Date.now();
    if (periods[0] && covers(periods[0], now)) periods[0][1] = now;
    else if (periods.unshift([now, now]) > INPUT_PERIODS_MAX) periods.pop();
    onInput(now);
  };
  if (typeof document !== 'undefined')
    for (const type of TYPES) addEventListener(type, listener, { passive: true, capture: true });
  return at => periods.some(period => covers(period, at));
}
