// What a scenario has: a browser, a tool's pages of another origin than Ingest's, and a record of what they stored.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { servePages } from './pages.js';
import { ReverseProxy } from './proxy.js';
import { Tab } from './tab.js';
import { until } from './until.js';

const {
  PIPELINE_CHROMIUM: executablePath,
  PIPELINE_TRACKER_INGEST: ingest,
  PIPELINE_TRACKER_PROJECT: project,
} = process.env;
/** One that takes small bodies only. */
export const smallIngest = process.env.PIPELINE_TRACKER_SMALL_INGEST;

const { chromium } = createRequire(new URL('../../../src/Tracker/package.json', import.meta.url))('playwright-core');

/** The browser says by itself that a request failed; no page can keep it from that. */
const BROWSERS_OWN = /^Failed to load resource|^Access to fetch at .* has been blocked by CORS policy/;

class Stage {
  /** What the pages counted. */
  counted = { accepted: 0, dropped: 0 };
  console = [];
  /** For whoever reads the tests' output. */
  notes = [];
  tabs = [];

  /**
   * @param ignoreDefaultArgs Flags of Playwright that the browser is not to get.
   * @param preferences Of the user, as the browser keeps them.
   */
  async begin({ args = [], ignoreDefaultArgs, host = '127.0.0.1', headers, preferences = {}, observed = true }) {
    this.began = Date.now();
    this.pages = await servePages(headers);
    this.origin = `http://${host}:${this.pages.address().port}`;
    this.profile = mkdtempSync(join(tmpdir(), 'tracker-browser-'));
    mkdirSync(join(this.profile, 'Default'));
    writeFileSync(join(this.profile, 'Default/Preferences'), JSON.stringify(preferences));
    this.context = await chromium.launchPersistentContext(this.profile, {
      executablePath,
      args: ['--disable-gpu', '--disable-quic', '--disable-sync', '--no-first-run', ...args],
      ignoreDefaultArgs,
      chromiumSandbox: process.getuid() !== 0,
    });
    this.context.setDefaultTimeout(90_000);
    await this.context.exposeFunction('happened', (name, count) => {
      this.counted[name] += count;
    });
    this.observed = observed;
    if (observed) await this.context.addInitScript({ path: fileURLToPath(new URL('observer.js', import.meta.url)) });
    this.context.on('console', message => this.console.push(message.text()));
    this.context.on('weberror', error => this.console.push(`${error.error()}`));
    await this.#watch(this.context.pages()[0]);
  }

  async leave() {
    await this.context.close();
    rmSync(this.profile, { recursive: true });
    this.pages.close();
  }

  /** @param options Of the tracker. By default those of the previous visit, so that it has the same queue. */
  async open(options = this.options) {
    this.options = options;
    const tab = new Tab(this, await this.context.newPage());
    await tab.go(this.address(options));
    this.tabs.push(tab);
    return tab;
  }

  address(options = {}) {
    const given = { apiUrl: ingest, userId: 'ada', projectId: project, tool: 'page', ...options };
    return `${this.origin}/?${new URLSearchParams(given)}`;
  }

  /** Pages that are told its `url` send by way of it. */
  async proxy() {
    const proxy = await ReverseProxy.before(ingest);
    proxy.url = `http://127.0.0.1:${proxy.port}`;
    return proxy;
  }

  /** Until the storage is empty: the server has everything, or the pages have dropped it. */
  async emptied() {
    await until(
      'nothing waits in the storage',
      () => this.witness.evaluate(() => waiting()),
      waiting => !waiting,
    );
  }

  /**
   * The last visit stays until the server has everything. What a page that lives on has recorded is as good as stored.
   */
  async end() {
    if (!this.tabs.length) await this.open();
    const recorded = [];
    for (const tab of this.tabs) {
      await tab.rest();
      recorded.push(...(await tab.do(() => recorded)));
    }
    if (this.observed) await this.emptied();
    this.stored = new Set([...recorded, ...(this.observed ? await this.witness.evaluate(() => taken()) : [])]);
  }

  /** Every renderer dies at once, as when memory runs out. */
  async kill() {
    const crashed = this.context.pages().map(page => page.waitForEvent('crash'));
    const browser = await this.context.browser().newBrowserCDPSession();
    const { processInfo } = await browser.send('SystemInfo.getProcessInfo');
    for (const { type, id } of processInfo) if (type === 'renderer') process.kill(id, 'SIGKILL');
    await Promise.all(crashed);
    this.tabs = [];
    await this.#watch();
  }

  /** Hears of what the others write to localStorage, also while they close. */
  async #watch(page) {
    this.witness = page ?? (await this.context.newPage());
    await this.witness.goto(`${this.origin}/other`);
  }
}

/**
 * Plays a scene and prints what became of it, as one line of JSON.
 *
 * @param warning The one that the page's console is to show.
 */
export async function play(scene, { warning, ...options } = {}) {
  const stage = new Stage();
  await stage.begin(options);
  try {
    await scene(stage);
    await stage.end();
  } finally {
    await stage.leave();
  }
  const lines = stage.console.filter(line => !BROWSERS_OWN.test(line));
  const expected = warning ? lines.filter(line => warning.test(line)) : [];
  assert.equal(expected.length, warning ? 1 : 0, `${warning} is to be in the console once: ${lines.join('\n')}`);
  const seen = JSON.stringify({
    stored: [...stage.stored],
    ...stage.counted,
    console: lines.filter(line => !expected.includes(line)),
    notes: stage.notes,
    began: new Date(stage.began).toISOString(),
    ended: new Date().toISOString(),
  });
  // Not before all of it is written: proxies still listen.
  process.stdout.write(`${seen}\n`, () => process.exit());
}
