import { newId } from './ids.js';
import { SESSION_MS, SESSION_SAVE_MS } from './limits.js';

const KEY = 'pipeline-tracker session';

/** A new one after 30 minutes without an event. It stays over reloads of the tab. */
export class Session {
  #id = '';
  #last = 0;
  #saved = 0;

  constructor() {
    try {
      const [id, last] = (sessionStorage[KEY] ?? '').split(' ');
      this.#id = id;
      this.#last = +last || 0;
    } catch {
      // Each load of the page is a session of its own.
    }
  }

  /** @param keepsAlive Whether the event extends a session that is already open. */
  at(now: number, keepsAlive = true): string {
    if (!this.#id || now - this.#last > SESSION_MS) this.#id = newId();
    else if (!keepsAlive) return this.#id;
    this.#last = now;
    if (now - this.#saved > SESSION_SAVE_MS) {
      this.#saved = now;
      try {
        sessionStorage[KEY] = `${this.#id} ${now}`;
      } catch {
        // As above.
      }
    }
    return this.#id;
  }

  end(): void {
    this.#last = this.#saved = 0;
  }
}
