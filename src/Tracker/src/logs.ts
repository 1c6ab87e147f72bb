import type { Entry, EventLog, MarkEnd } from './eventLog.js';
import { IndexedDbLog } from './indexedDbLog.js';
import {
  CUSTOM_INDEXED_DB_ENTRIES_MAX,
  CUSTOM_LOCAL_STORAGE_CHARACTERS_MAX,
  LOCAL_STORAGE_CHARACTERS_MAX,
  MEMORY_CHARACTERS_MAX,
  ROOM,
} from './limits.js';
import { countDropped } from './occurrences.js';
import { fitting } from './sizes.js';
import { TextLog } from './textLog.js';

/** IndexedDB, else `localStorage`, else memory. What was written to one before it failed is still read from it. */
export class Logs {
  readonly #memory: Record<string, string> = {};
  readonly #local: TextLog;
  #logs: EventLog[];

  /** @param givesUp Given the oldest entries of a full log, the ids of those that may go. */
  constructor(
    name: string,
    readonly givesUp: (entries: readonly Entry[]) => string[] = idsOf,
    isCustom = false,
  ) {
    const charactersMax = isCustom ? CUSTOM_LOCAL_STORAGE_CHARACTERS_MAX : LOCAL_STORAGE_CHARACTERS_MAX;
    this.#local = new TextLog(`${name} `, charactersMax, () => localStorage);
    this.#logs = [
      new IndexedDbLog(name, isCustom ? CUSTOM_INDEXED_DB_ENTRIES_MAX : 0),
      this.#local,
      new TextLog('', MEMORY_CHARACTERS_MAX, () => this.#memory),
    ];
  }

  /**
   * A page that closes does not live to see IndexedDB open or write. `localStorage` has the events when this returns.
   * They take half of its room at most, so that no other event has to go. The others may still reach IndexedDB, if that
   * is open. A mark counts them as dropped in case they don't. It has the id of the first of them, so `oldest` removes
   * it if they arrived.
   */
  putAtOnce(entries: readonly Entry[]): void {
    const first = fitting(entries, this.#local.charactersMax / 2);
    const rest = entries.slice(first.length);
    this.#local
      .put(rest[0] ? [...first, { id: rest[0].id, text: `${rest.length}` }] : first)
      .catch(() => this.#logs[0]?.put(first))
      .catch(() => undefined);
    this.#logs[0]?.put(rest).catch(() => undefined);
  }

  /** Resolves to whether they outlive the page. */
  async put(entries: readonly Entry[]): Promise<boolean> {
    for (const log of this.#logs) {
      try {
        const tooMany = await log.put(entries);
        if (tooMany > 0) await this.#makeRoom(log, tooMany).catch(() => undefined);
        return log !== this.#logs.at(-1);
      } catch {
        // The next one takes them.
      }
    }
    return false;
  }

  async oldest(max: number): Promise<Entry[]> {
    const found = new Map<string, Entry>();
    for (const log of this.#logs) {
      const entries = await log.oldest(max).catch(() => []);
      // What was written at once stands in two logs, and would count twice if it were dropped.
      const twice = entries.filter(entry => found.has(entry.id));
      if (twice.length) await log.remove(idsOf(twice)).catch(() => undefined);
      for (const entry of entries) if (!found.has(entry.id)) found.set(entry.id, entry);
    }
    return [...found.values()].sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, max);
  }

  /** Wherever they are. */
  async remove(ids: readonly string[]): Promise<void> {
    for (const log of this.#logs) await log.remove(ids).catch(() => this.#giveUp(log));
  }

  /** As {@link EventLog.replace}, wherever they are. Resolves to the number of events. */
  async replace(ids: readonly string[], end: MarkEnd): Promise<number> {
    let events = 0;
    for (const log of this.#logs)
      events += await log
        .replace(ids, end)
        // Storage that is full still deletes; the mark goes where there is room.
        .catch(async () => {
          const replaced = await log.replace(ids);
          if (replaced.total) await this.put([{ id: ids.at(-1) as string, text: replaced.total + end }]);
          return replaced;
        })
        .then(
          replaced => replaced.events,
          () => this.#giveUp(log),
        );
    return events;
  }

  /** What cannot be deleted would be sent again and again. The next page tries anew. */
  #giveUp(log: EventLog): number {
    this.#logs = this.#logs.filter(other => other !== log || log.isUnopened);
    return 0;
  }

  async #makeRoom(log: EventLog, tooMany: number): Promise<void> {
    const entries = await log.oldest(tooMany + ROOM);
    const ids = this.givesUp(entries.slice(0, (entries.length + tooMany) / 2));
    // What was written at once may stand in another log, too, and would be sent from there.
    for (const other of this.#logs) if (other !== log) await other.remove(ids).catch(() => undefined);
    countDropped((await log.replace(ids, '')).events, 'full');
  }
}

export const idsOf = (entries: readonly Entry[]): string[] => entries.map(entry => entry.id);
