import { type Entry, isEvent, isSent } from './eventLog.js';
import { newId } from './ids.js';
import { ALL, BATCH_BYTES_MAX, BATCH_EVENTS_MAX, READ_MAX, RECENT_MAX, WRITE_MAX } from './limits.js';
import { idsOf, Logs } from './logs.js';
import { countDropped, type Occurrences, stats } from './occurrences.js';
import type { TrackedEvent } from './options.js';
import { hasOptedOut, type UserId } from './optOut.js';
import { fitting } from './sizes.js';

export interface QueuedEvent extends Entry {
  /** Annotations and tasks leave first where not everything can. */
  urgent: boolean;
  /** Who it was tracked for. `beforeSend` may have put another id into the text. */
  userId?: UserId;
  /** The page sent it when it was hidden, and the server may have it. */
  hasLeft?: boolean;
}

export interface Batch {
  id: string;
  events: Entry[];
  /** Events given up before; `mark` is where that count is kept until a batch of this id is acknowledged. */
  dropped: number;
  mark?: string;
  sentAt: string;
}

/** The events of all tabs, as stored, and those of this page that may be unacknowledged, for the moment it closes. */
export class Queue {
  readonly recent = new Map<string, QueuedEvent>();
  readonly #logs: Logs;
  #unwritten: QueuedEvent[] = [];
  #writing?: Promise<void>;

  constructor(
    readonly name: string,
    readonly isCustom = false,
  ) {
    this.#logs = new Logs(name, entries => this.#givesUp(entries), isCustom);
  }

  add(event: QueuedEvent): void {
    this.recent.set(event.id, event);
    if (this.recent.size > RECENT_MAX) this.recent.delete(this.recent.keys().next().value as string);
    this.#unwritten.push(event);
    this.#writing ??= this.#write();
  }

  /** Stores a mark in place of the event, so that the next batch reports it as dropped. */
  async addDropped(id: string): Promise<void> {
    countDropped(1, 'rejected');
    await this.#logs.put([{ id, text: '1' }]);
  }

  /** Stores at once what is not stored yet: the page may be closing. */
  hurry(): void {
    if (this.#unwritten.length) this.#logs.putAtOnce(this.#unwritten);
  }

  /** The oldest events; after a failed attempt what is left of that batch, under its id. */
  async take(failed: Batch | undefined, eventsMax: number): Promise<Batch | undefined> {
    while (this.#writing) await this.#writing;
    // What this page tracked until now is written: what is older than the oldest entry was acknowledged to another tab.
    const now = newId();
    let entries = await this.#logs.oldest(READ_MAX);
    const oldest = entries[0]?.id ?? now;
    for (const id of this.recent.keys()) {
      if (id >= oldest) break;
      this.recent.delete(id);
    }

    const events = entries.filter(isEvent);
    // A damaged entry would make the server reject its whole batch.
    const damaged = events.filter(entry => !parse(entry));
    // The page in which a user opted out may have closed before it had discarded that user's events.
    const unwanted = damaged.length ? damaged : events.filter(event => hasOptedOut(this.#userOf(event)));
    const marks = entries.filter(entry => !isEvent(entry));
    if (unwanted.length || marks.filter(mark => !isSent(mark.text)).length > BATCH_EVENTS_MAX) {
      // Earlier marks are merged into the new one. Otherwise they would fill the entries that are read.
      await this.drop([...marks, ...unwanted], damaged.length ? 'rejected' : 'opted_out');
      return this.take(failed, eventsMax);
    }
    const left = failed?.events.filter(event => events.some(entry => entry.id === event.id));
    if (failed && left?.length) return { ...failed, events: left };
    if (!events.length) return undefined;

    // The count gets a place and an id of its own before it is sent, so that the server adds it once.
    if (marks.length && !marks.some(mark => isSent(mark.text))) {
      await this.#logs.replace(idsOf(marks), '!');
      entries = await this.#logs.oldest(READ_MAX);
    }
    const mark = entries.find(entry => isSent(entry.text));
    return {
      id: mark?.id ?? newId(),
      events: batchOf(events, eventsMax),
      dropped: mark ? Number.parseInt(mark.text, 10) : 0,
      mark: mark?.id,
      sentAt: new Date().toISOString(),
    };
  }

  async acknowledge(events: readonly Entry[], mark?: string): Promise<void> {
    this.#forget(idsOf(events));
    // Else they might be written again.
    await this.#writing;
    await this.#logs.remove(mark ? [...idsOf(events), mark] : idsOf(events));
  }

  async drop(events: readonly Entry[], reason: Occurrences['drop']['reason']): Promise<void> {
    this.#forget(idsOf(events));
    await this.#writing;
    if (events.length) countDropped(await this.#logs.replace(idsOf(events), ''), reason);
  }

  /** A refused batch was not read, nor was the count that it carried: that joins what is dropped now. */
  async refuse({ events, mark, dropped }: Batch): Promise<void> {
    if (mark) await this.#logs.put([{ id: mark, text: `${dropped}` }]);
    await this.drop(events, 'refused');
  }

  /** Drops the events of a user, or of everybody. */
  async purge(userId?: UserId): Promise<void> {
    const user = `${userId ?? ''}`;
    const isTheirs = (event: Entry): boolean => !user || `${this.#userOf(event)}` === user;
    while (this.#writing) await this.#writing;
    await this.drop((await this.#logs.oldest(ALL)).filter(isEvent).filter(isTheirs), 'opted_out');
  }

  /** Moves events here, with the counts of dropped ones. The other queue keeps them until they are stored. */
  async takeOver(other: Queue, isOwn: (event: TrackedEvent) => boolean = () => true): Promise<void> {
    while (other.#writing) await other.#writing;
    const entries = (await other.#logs.oldest(ALL)).filter(
      entry => !isEvent(entry) || isOwn({ ...(parse(entry) as TrackedEvent) }),
    );
    while (entries.some(isEvent)) {
      const some = entries.splice(0, WRITE_MAX);
      if (await this.#logs.put(some)) await other.acknowledge(some);
    }
  }

  #userOf(entry: Entry): UserId {
    return this.recent.get(entry.id)?.userId ?? parse(entry)?.user_id;
  }

  /**
   * Of a full log's oldest entries those that no server has. Any tab may be sending the first, or have failed to hear of
   * them: they would count as accepted, too.
   */
  #givesUp(entries: readonly Entry[]): string[] {
    const first = batchOf(entries.filter(isEvent));
    const ids = idsOf(entries.filter(entry => !first.includes(entry) && !this.recent.get(entry.id)?.hasLeft));
    this.#forget(ids);
    return ids;
  }

  #forget(ids: readonly string[]): void {
    for (const id of ids) this.recent.delete(id);
  }

  async #write(): Promise<void> {
    // The task that tracks events ends first: what it tracks together is written together.
    await undefined;
    while (this.#unwritten.length) {
      const events = this.#unwritten.slice(0, WRITE_MAX);
      if (await this.#logs.put(events)) stats.stored += events.length;
      this.#unwritten.splice(0, events.length);
    }
    this.#writing = undefined;
  }
}

/** Undefined if the entry is damaged. */
function parse({ text }: Entry): TrackedEvent | undefined {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** As many of the oldest events as leave together. */
const batchOf = (events: readonly Entry[], eventsMax = BATCH_EVENTS_MAX): Entry[] =>
  fitting(events.slice(0, eventsMax), BATCH_BYTES_MAX);
