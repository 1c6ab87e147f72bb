import { inTime } from './inTime.js';
import { TURN_MS } from './limits.js';

/**
 * One tab after the other. Browsers have no locks on plain http: there every tab works at once, and the server knows
 * what comes twice. The same happens if a tab does not end its turn.
 */
export const inTurn = <T>(name: string, work: () => Promise<T>): Promise<T> => {
  let begun: Promise<T> | undefined;
  const begin = (): Promise<T> => {
    begun ??= work();
    return begun;
  };
  return navigator.locks ? inTime(TURN_MS, navigator.locks.request(name, begin)).catch(begin) : begin();
};
