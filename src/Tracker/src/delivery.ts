import { type Answer, decide, type Verdict } from './answer.js';
import type { Entry } from './eventLog.js';
import { newId } from './ids.js';
import {
  AFTER_FAULT_MS,
  BATCH_BYTES_MAX,
  BATCH_EVENTS_MAX,
  ENVELOPE_BYTES_MAX,
  EVENT_BYTES_MIN,
  KEEPALIVE_BYTES_MAX,
  WAIT_MS,
} from './limits.js';
import { inTurn } from './locks.js';
import { countAccepted, fail } from './occurrences.js';
import type { TrackedEvent } from './options.js';
import { hasOptedOut, type UserId } from './optOut.js';
import type { Batch, Queue, QueuedEvent } from './queue.js';
import { waitMs } from './retry.js';
import type { Sender } from './sender.js';
import { sizeOf } from './sizes.js';

/** Decides when which events are sent, and what follows from the answers. */
export class Delivery {
  readonly #queue: Queue;
  readonly #sender: Sender;
  readonly #inFlight = new Set<string>();
  #leaving: Promise<unknown> = Promise.resolve();
  #running?: Promise<void>;
  #next?: Promise<void>;
  #timer?: ReturnType<typeof setTimeout>;
  #failures = 0;
  /** What is left of the batch that was sent last and not acknowledged. */
  #failed?: Batch;
  /** Less for the rest of this page once somebody on the way found a batch too large. */
  #eventsMax = BATCH_EVENTS_MAX;
  #newEvents = 0;
  #newBytes = 0;

  constructor(queue: Queue, sender: Sender) {
    this.#queue = queue;
    this.#sender = sender;
    // What earlier visits left.
    this.#wait(WAIT_MS);
  }

  add(event: QueuedEvent): void {
    this.#queue.add(event);
    this.#newEvents++;
    this.#newBytes += sizeOf(event.text);
    if (this.#hasToWait()) return;
    if (this.#newEvents >= BATCH_EVENTS_MAX || this.#newBytes >= BATCH_BYTES_MAX) void this.flush();
    else if (!this.#timer) this.#wait(WAIT_MS);
  }

  /** Counts an event that can't be serialized, for the page and for the server. */
  countUnsendable(id: string): void {
    this.#queue.addDropped(id).catch(fail);
  }

  /** Sends all that waits. Resolves when it is acknowledged, or when an attempt has failed. */
  flush(): Promise<void> {
    this.#newEvents = this.#newBytes = 0;
    if (this.#running) {
      // The run may have read the queue already: another one follows it.
      this.#next ??= this.#running.then(() => {
        this.#next = undefined;
        return this.#hasToWait() ? undefined : this.flush();
      });
      return this.#next;
    }
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#running = this.#drain()
      .catch(error => {
        fail(error);
        this.#wait(AFTER_FAULT_MS);
      })
      .then(() => {
        this.#running = undefined;
      });
    return this.#running;
  }

  /**
   * The page may be gone when this returns. All that can leave does so now, and stays stored until the server has
   * acknowledged it.
   */
  leave(): void {
    this.#queue.hurry();
    const waiting = [...this.#queue.recent.values()]
      .filter(event => !this.#inFlight.has(event.id) && !hasOptedOut(event.userId))
      .sort((a, b) => +b.urgent - +a.urgent);
    const events: Entry[] = [];
    // What the envelope takes comes off, too.
    let room = KEEPALIVE_BYTES_MAX - this.#sender.budget.keptAlive - ENVELOPE_BYTES_MAX;
    for (const event of waiting) {
      const bytes = sizeOf(event.text) + 1;
      if (room < EVENT_BYTES_MIN) break;
      if (bytes <= room) {
        room -= bytes;
        event.hasLeft = true;
        events.push(event);
      }
    }
    if (!events.length) return;
    // It carries no count of dropped events: nobody may be left to learn whether that arrived.
    const batch = { id: newId(), events, dropped: 0, sentAt: new Date().toISOString() };
    const settled = this.#attempt(batch, true).then(
      answer => answer && decide(answer, events.length) === 'verdicts' && this.#obey(batch, answer),
    );
    this.#leaving = Promise.all([this.#leaving, settled]).catch(fail);
  }

  /** Discards the waiting events of a user, or of everybody, in every tab. */
  purge(userId?: UserId): Promise<unknown> {
    return inTurn(this.#queue.name, () => {
      // Sending waits for this promise, which matters where the browser has no locks.
      this.#leaving = this.#leaving.then(() => this.#queue.purge(userId)).catch(fail);
      return this.#leaving;
    });
  }

  /** Sending waits until the events are here. */
  takeOver(other: Queue, isOwn?: (event: TrackedEvent) => boolean): void {
    this.#leaving = this.#leaving.then(() => this.#queue.takeOver(other, isOwn)).catch(fail);
    if (!this.#timer) this.#wait(WAIT_MS);
  }

  async #drain(): Promise<void> {
    while (await inTurn(this.#queue.name, () => this.#sendOne()));
  }

  /** Resolves to whether there may be more to send. */
  async #sendOne(): Promise<boolean> {
    const leaving = this.#leaving;
    await leaving;
    const batch = await this.#queue.take(this.#failed, this.#eventsMax);
    // The page was hidden meanwhile and has sent some of these itself: read again, or they would count twice.
    if (leaving !== this.#leaving) return true;
    if (!batch) {
      this.#failures = 0;
      return false;
    }
    const answer = (await this.#attempt(batch, false)) as Answer;
    const isSettled = await this.#settle(batch, answer);
    this.#failures = isSettled ? 0 : this.#failures + 1;
    if (!isSettled) this.#wait(waitMs(this.#failures, answer.retryAfterMs));
    return isSettled;
  }

  async #attempt(batch: Batch, isLast: boolean): Promise<Answer | undefined> {
    for (const { id } of batch.events) this.#inFlight.add(id);
    const answer = await this.#sender.send(batch, isLast, this.#queue.isCustom);
    // Of a beacon nobody hears: it stays under way, or a hidden page that closes would send the same again.
    if (answer) for (const { id } of batch.events) this.#inFlight.delete(id);
    return answer;
  }

  /** Resolves to whether the next batch may follow at once. */
  async #settle(batch: Batch, answer: Answer): Promise<boolean> {
    const { events } = batch;
    const decision = decide(answer, events.length);
    this.#failed = undefined;
    if (decision === 'verdicts' && (await this.#obey(batch, answer))) return true;
    if (decision === 'halve') {
      this.#eventsMax = Math.ceil(Math.min(events.length, BATCH_EVENTS_MAX) / 2);
      return true;
    }
    if (decision === 'drop') {
      fail(`the server rejected a batch: ${answer.refusal}`);
      await this.#queue.refuse(batch);
      return true;
    }
    if (decision === 'odd') {
      const cause = answer.refusal ? `: ${answer.refusal}` : ' and is not Ingest.';
      fail(`${this.#sender.options.apiUrl} returned ${answer.status}${cause} Events are kept.`, decision);
    }
    this.#failed = batch;
    return false;
  }

  async #obey(batch: Batch, { results = [] }: Answer): Promise<boolean> {
    const verdicts = new Map(results.map(result => [result.index, result]));
    const accepted = batch.events.filter((_, index) => !verdicts.has(index));
    const rejected = batch.events.filter((_, index) => verdicts.get(index)?.verdict === 'rejected');
    const isWhole = accepted.length + rejected.length === batch.events.length;
    // The count of dropped events stays with the batch until nothing of it has to come again.
    await this.#queue.acknowledge(accepted, isWhole ? batch.mark : undefined);
    if (rejected.length) {
      const { detail } = results.find(result => result.verdict === 'rejected') as Verdict;
      fail(`the server rejected an event: ${detail}`);
      await this.#queue.drop(rejected, 'rejected');
    }
    countAccepted(accepted.length);
    return isWhole;
  }

  /** After a failure only time brings the next attempt. */
  #hasToWait(): boolean {
    return !!this.#failures && !!this.#timer;
  }

  #wait(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      void this.flush();
    }, ms);
  }
}
