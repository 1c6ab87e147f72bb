import { count, type Entry, type EventLog, isSent, type MarkEnd, type Replaced } from './eventLog.js';
import { inTime } from './inTime.js';
import { STORAGE_ANSWER_MS } from './limits.js';

const ENTRIES = 'entries';

/** The log of all tabs of an origin. */
export class IndexedDbLog implements EventLog {
  isUnopened = true;
  #database?: Promise<IDBDatabase>;

  /** @param entriesMax 0 if only the browser's quota applies. */
  constructor(
    readonly name: string,
    readonly entriesMax = 0,
  ) {}

  put(entries: readonly Entry[]): Promise<number> {
    return this.#run('readwrite', (log, answer) => {
      for (const { id, text } of entries) log.put(text, id);
      if (this.entriesMax) {
        const all = log.count();
        all.onsuccess = () => answer(all.result - this.entriesMax);
      } else answer(0);
      // Without this the browser commits when the page has seen the answers, which a page that closes does not.
      log.transaction.commit?.();
    });
  }

  oldest(max: number): Promise<Entry[]> {
    return this.#run('readonly', (log, answer) => {
      const ids = log.getAllKeys(null, max);
      const texts = log.getAll(null, max);
      texts.onsuccess = () => answer(texts.result.map((text, i) => ({ id: ids.result[i] as string, text })));
    });
  }

  remove(ids: readonly string[]): Promise<unknown> {
    return this.#run('readwrite', log => {
      for (const id of ids) log.delete(id);
    });
  }

  replace(ids: readonly string[], end?: MarkEnd): Promise<Replaced> {
    return this.#run('readwrite', (log, answer) => {
      const texts: string[] = [];
      let last = '';
      for (const id of ids) {
        const request = log.get(id);
        request.onsuccess = () => {
          const text: string | undefined = request.result;
          if (text && !isSent(text)) {
            texts.push(text);
            log.delete(id);
            last = id;
          }
          if (id !== ids.at(-1)) return;
          const replaced = count(texts);
          if (last && end !== undefined) log.put(replaced.total + end, last);
          answer(replaced);
        };
      }
    });
  }

  #run<T>(mode: IDBTransactionMode, work: (log: IDBObjectStore, answer: (value: T) => void) => void): Promise<T> {
    return inTime(
      STORAGE_ANSWER_MS,
      this.#open().then(
        database =>
          new Promise<T>((resolve, reject) => {
            let value: T;
            // Whatever goes wrong, the next call opens the database anew: the user may have cleared it.
            const fail = (error: unknown) => {
              this.#database = undefined;
              database.close();
              reject(error);
            };
            try {
              const transaction = database.transaction(ENTRIES, mode, { durability: 'relaxed' });
              transaction.oncomplete = () => resolve(value);
              transaction.onabort = () => fail(transaction.error);
              work(transaction.objectStore(ENTRIES), answer => {
                value = answer;
              });
            } catch (error) {
              fail(error);
            }
          }),
      ),
    );
  }

  /**
   * One that is forbidden is not asked again by this page. One that is late holds up nobody any more, and is used as
   * soon as it opens.
   */
  #open(): Promise<IDBDatabase> {
    this.#database ??= inTime(
      STORAGE_ANSWER_MS,
      new Promise((resolve, reject) => {
        const request = indexedDB.open(this.name, 1);
        request.onupgradeneeded = () => request.result.createObjectStore(ENTRIES);
        request.onerror = () => reject(request.error);
        request.onsuccess = () => {
          const database = request.result;
          // The browser closed it by itself, or another page wants to delete it: this one must not hold it.
          database.onclose = database.onversionchange = () => {
            this.#database = undefined;
            database.close();
          };
          this.isUnopened = false;
          this.#database = Promise.resolve(database);
          resolve(database);
        };
      }),
    );
    return this.#database;
  }
}
