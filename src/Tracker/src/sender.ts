import { type Answer, read } from './answer.js';
import { KEEPALIVE_BYTES_MAX, SERVER_ANSWER_MS } from './limits.js';
import type { Options } from './options.js';
import type { Batch } from './queue.js';
import { sizeOf } from './sizes.js';
import { textOf, warnOnce } from './warnings.js';

/** One attempt to send one batch to one destination. */
export class Sender {
  options: Partial<Options> = {};
  /** The ids of other keys that this browser used with the server. Batches carry them until it has compared them. */
  otherKeys: string[] = [];
  /** Attempts in a row that got no answer. */
  #unanswered = 0;

  /** @param budget Counts the bytes of the page's requests under way that outlive the page. */
  constructor(
    readonly budget = { keptAlive: 0 },
    readonly onSameTenant?: (keyId: string) => void,
  ) {}

  /**
   * @param isLast The page may be closing: nobody may be left to try again, or to read the answer.
   * @param isSecondary The batch leaves the keepalive limit to other events, unless the page is closing.
   * @returns Undefined where the browser does not show the answer.
   */
  async send(batch: Batch, isLast: boolean, isSecondary?: boolean): Promise<Answer | undefined> {
    const { apiUrl: url, apiKey, tool, version, credentials } = this.options;
    const query = new URLSearchParams({
      attempt_sent_at: new Date().toISOString(),
      ...(apiKey && { api_key: apiKey }),
      ...(this.otherKeys[0] && { other_keys: this.otherKeys.join() }),
    });
    const address = `${url}?${query}`;
    const envelope = { batch_id: batch.id, sent_at: batch.sentAt, metadata: { tool, version, dropped: batch.dropped } };
    const events = batch.events.map(event => event.text).join();
    // Text without headers of its own: the browser sends it as text/plain and asks the server nothing before.
    const body = `${JSON.stringify(envelope).slice(0, -1)},"events":[${events}]}`;

    if (isLast && !('keepalive' in Request.prototype)) {
      // Refused: other scripts of the page have taken some of the room.
      if (!navigator.sendBeacon(address, body) && batch.events.length > 1)
        return this.send({ ...batch, events: batch.events.slice(0, batch.events.length / 2) }, true);
      return undefined;
    }
    const bytes = sizeOf(body);
    // Other scripts may have taken the room, which looks like a network that fails: the next attempt does without.
    const keepalive =
      (isLast || !(isSecondary || this.#unanswered)) && this.budget.keptAlive + bytes <= KEEPALIVE_BYTES_MAX;
    if (keepalive) this.budget.keptAlive += bytes;
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), SERVER_ANSWER_MS);
    try {
      const { signal } = deadline;
      const answer = await read(await fetch(address, { method: 'POST', body, keepalive, credentials, signal }));
      this.#unanswered = 0;
      if (answer.sameTenantKeys)
        for (const id of this.otherKeys.splice(0)) if (answer.sameTenantKeys.includes(id)) this.onSameTenant?.(id);
      return answer;
    } catch {
      if (++this.#unanswered === 2)
        void explain(address, body, credentials).catch(error => warnOnce(`${url}: ${textOf(error)}`));
      return { status: 0, retryAfterMs: 0 };
    } finally {
      clearTimeout(timer);
      if (keepalive) this.budget.keptAlive -= bytes;
    }
  }
}

/**
 * Browsers do not tell a page why it gets no answer. If the server answers a request whose answer nobody wants to read,
 * and still not this one, the page's origin or the server's name is not allowed, or the server is a login, which allows
 * none. It is the same batch, so that it does no harm.
 */
async function explain(address: string, body: string, credentials?: RequestCredentials): Promise<void> {
  const { origin } = location;
  const { origin: server, hostname } = new URL(address);
  if (server === origin) return;
  const ask = (mode?: RequestMode) => fetch(address, { method: 'POST', body, mode, credentials });
  const isThere = await ask('no-cors').catch(() => undefined);
  // Otherwise the server was away and is back.
  if (isThere && !(await ask().catch(() => undefined)))
    warnOnce(
      `cannot read the response from ${address.split('?')[0]}. Sign in again, or ` +
        `add ${origin} to Pipeline:Ingest:AllowedOrigins and ${hostname} to Pipeline:Auth:HostNames. Events are kept.`,
    );
}
