import { Delivery } from './delivery.js';
import { hash } from './ids.js';
import { OTHER_KEYS_MAX } from './limits.js';
import type { Options, TrackedEvent } from './options.js';
import { Queue } from './queue.js';
import { Sender } from './sender.js';

/** In `localStorage`, this prefix and a destination's name hold the time when a page last chose that destination. */
const USED = 'pipeline-tracker:';

/** Custom events have their own queue, so that a flood of them doesn't displace other events. */
const KINDS = ['', 'custom:'];

export interface Destination {
  sender: Sender;
  /** One for each of `KINDS`. */
  deliveries: Delivery[];
}

/** Stands for the key in names: the public id of Pipeline's key, or a hash of a proxy's key unless `queue` is set. */
const keyIdOf = ({ apiKey, queue }: Partial<Options>): string =>
  apiKey ? (/^plk_([\da-f]{12})_/.exec(apiKey)?.[1] ?? (queue ? 'proxy' : hash(`${apiKey}`))) : 'none';

/**
 * Keeps the events of each server and key apart. A key doesn't show its tenant, so the events of another key are taken
 * over only after the server has confirmed that both keys have the same tenant.
 */
export class Destinations {
  /** Where new events go. */
  current?: Destination;
  readonly #opened = new Map<string, Destination>();
  readonly #queues = new Map<string, Queue>();
  /** The browser's keepalive limit applies to the whole page. */
  readonly #budget = { keptAlive: 0 };

  /** The deliveries of all destinations that this page has used, those of custom events last. */
  get deliveries(): Delivery[] {
    return KINDS.flatMap((_, kind) => [...this.#opened.values()].map(({ deliveries }) => deliveries[kind] as Delivery));
  }

  /** @param options Their `apiUrl` is the absolute address that takes batches. */
  choose(options: Partial<Options>): void {
    const server = JSON.stringify([options.apiUrl, `${options.queue ?? ''}`]);
    const name = server + keyIdOf(options);
    const destination = this.#opened.get(name) ?? this.#open(name, server);
    destination.sender.options = options;
    if (destination === this.current) return;
    this.current = destination;
    destination.sender.otherKeys = this.#names()
      .filter(other => other.startsWith(server) && other !== name)
      .map(other => other.slice(server.length))
      .slice(0, OTHER_KEYS_MAX);
    try {
      localStorage[USED + name] = Date.now();
    } catch {
      // Only pages with the same key find these events.
    }
  }

  /**
   * Releases up to 0.5.0 kept the events of all destinations in one queue. Only their contents show where they belong,
   * so a page takes those of its tool, or without one, of its project. `beforeSend` may have replaced the user id.
   */
  takeOverShared({ queue, userId, projectId, tool, beforeSend }: Partial<Options>): void {
    this.#takeOver(
      this.current as Destination,
      queue ?? '',
      event =>
        event.tool === tool &&
        (!!tool || event.project_id === `${projectId}`) &&
        (!!beforeSend || event.user_id === `${userId}`),
    );
  }

  /** Discards the waiting events of a user, or of everybody, in every queue of the origin. */
  purge({ userId, queue }: Partial<Options>): void {
    for (const name of new Set([...this.#names(), '', queue ?? '']))
      for (const kind of KINDS.keys())
        void (this.#opened.get(name)?.deliveries[kind] ?? this.#queue(name, kind)).purge(userId);
  }

  #open(name: string, server: string): Destination {
    const sender = new Sender(this.#budget, key => this.#takeOver(destination, server + key));
    const destination = { sender, deliveries: KINDS.map((_, kind) => new Delivery(this.#queue(name, kind), sender)) };
    this.#opened.set(name, destination);
    return destination;
  }

  #takeOver({ deliveries }: Destination, name: string, isOwn?: (event: TrackedEvent) => boolean): void {
    for (const [kind, delivery] of deliveries.entries()) delivery.takeOver(this.#queue(name, kind), isOwn);
  }

  #queue(name: string, kind: number): Queue {
    const full = `pipeline-tracker ${KINDS[kind]}${name}`;
    if (!this.#queues.has(full)) this.#queues.set(full, new Queue(full, !!kind));
    return this.#queues.get(full) as Queue;
  }

  /** The destinations of this page, and then those of the origin, the most recent first. */
  #names(): string[] {
    let keys: string[] = [];
    try {
      keys = Object.keys(localStorage)
        .filter(key => key.startsWith(USED))
        .sort((a, b) => localStorage[b] - localStorage[a]);
    } catch {
      // Storage is forbidden.
    }
    return [...new Set([...this.#opened.keys(), ...keys.map(key => key.slice(USED.length))])];
  }
}
