import { until } from './until.js';

/** One tab with a tracker, and its user. */
export class Tab {
  #stage;
  #page;

  constructor(stage, page) {
    this.#stage = stage;
    this.#page = page;
  }

  /** The same tool again, too: what the address says is what the tracker is told. */
  async go(address) {
    await this.#page.goto(address);
    await this.#page.waitForFunction(() => globalThis.tracker);
  }

  /** @param what Runs in the page. */
  do(what, given) {
    return this.#page.evaluate(what, given);
  }

  /** At once, in one task of the page. */
  track(count, name, fields) {
    return this.do(given => track(...given), [count, name, fields]);
  }

  /** The user works until so many more events are stored, and goes on. */
  async work(count) {
    const stored = () => this.do(() => tracker.getStats().stored);
    const before = await stored();
    await this.do(() => work());
    await until(`${count} more events are stored`, stored, now => now >= before + count);
  }

  rest() {
    return this.do(() => rest());
  }

  /** Until each event of this page is acknowledged or dropped, wherever it waits. */
  async settled() {
    await until(
      'the page has nothing left to send',
      () => this.do(() => tracker.getStats()),
      ({ recorded, accepted, dropped }) => accepted + dropped >= recorded,
    );
  }

  /** The user goes to another tab, or comes back. Without a screen the browser shows every tab: the page is told so. */
  hide(hidden) {
    return this.do(value => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
  }

  /** Resolves to a function that sends a command of the DevTools protocol. Its input is trusted, like a user's. */
  async devTools() {
    const session = await this.#stage.context.newCDPSession(this.#page);
    return (method, parameters) => session.send(method, parameters);
  }

  reload() {
    return this.#page.reload();
  }

  /** As the user does it: the page hears of it. */
  async close() {
    this.#stage.tabs = this.#stage.tabs.filter(tab => tab !== this);
    await this.#page.close();
  }
}
