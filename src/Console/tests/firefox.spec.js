// A smoke test of the console and the tracker in the Firefox that PIPELINE_FIREFOX names. Puppeteer drives it, because
// Playwright needs a patched Firefox, or WebDriver BiDi commands that Firefox ESR doesn't have.
import { once } from 'node:events';
import { createServer } from 'node:http';
import puppeteer from 'puppeteer-core';
import { adminKey, api, createKey, createTenant, expect, test } from './support.js';

const INGEST = process.env.INGEST_URL;

/** Without DNS and proxies, Firefox's background services can't reach the network. */
const OFFLINE = {
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'dom.push.connection.enabled': false,
};

let browser;
let errors;

test.beforeEach(async () => {
  errors = [];
  browser = await puppeteer.launch({
    browser: 'firefox',
    executablePath: process.env.PIPELINE_FIREFOX,
    extraPrefsFirefox: OFFLINE,
    defaultViewport: { width: 1360, height: 900 },
    timeout: 0,
  });
});

test.afterEach(async () => {
  await browser?.close();
  expect(errors).toEqual([]);
});

async function openTab(url) {
  const tab = await browser.newPage();
  tab.setDefaultTimeout(120_000);
  tab.on('pageerror', error => errors.push(`${tab.url()}: ${error}`));
  tab.on('console', message => message.type() === 'error' && errors.push(`${tab.url()}: ${message.text()}`));
  await tab.goto(url);
  return tab;
}

test('every page of the menu opens without errors, and a chart is drawn', async () => {
  const tab = await openTab(`${INGEST}/console/icon.svg`);
  await tab.evaluate(key => sessionStorage.setItem('pipeline.key', key), adminKey);
  const has = selector => tab.evaluate(own => document.querySelector(own) !== null, selector);
  async function open(path) {
    await tab.goto(`${INGEST}/console/${path}`);
    await expect.poll(() => has('body:has(h1):not(:has([aria-busy=true]))'), { message: path }).toBe(true);
  }

  await open('tools');
  const isPainted = () => {
    const canvas = document.querySelector('.chart canvas');
    return canvas?.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean);
  };
  await expect.poll(() => tab.evaluate(isPainted)).toBe(true);

  const paths = await tab.evaluate(() =>
    [...document.querySelectorAll('nav a:not([target])')].map(link => link.pathname.replace('/console/', '')),
  );
  expect(paths).toEqual(expect.arrayContaining(['projects', 'pay', 'events', 'status']));
  for (const path of paths) {
    await open(path);
    // Status shows its findings as alerts.
    if (path !== 'status') expect(await has('[role=alert]'), path).toBe(false);
  }
});

test('the tracker delivers each event once, also from two tabs and from pages that are left or closed', async () => {
  const { tenant, key } = await createTenant();
  const options = { apiUrl: INGEST, apiKey: await createKey('producer', { tenant }), userId: 'ada', projectId: 'p' };
  const html = `<!doctype html><meta charset="utf-8"><script src="${INGEST}/tracker.js"></script>
    <script>
      window.tracker = PipelineTracker.EfficiencyTracker.getInstance(${JSON.stringify(options)});
      tracker.start();
    </script>`;
  // The tool has another origin than Ingest.
  const server = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(html)).unref();
  await once(server.listen(0, '127.0.0.2'), 'listening');
  const url = `http://127.0.0.2:${server.address().port}/`;

  let sent = 0;
  function track(tab, count) {
    const numbers = Array.from({ length: count }, () => sent++);
    return tab.evaluate(all => {
      for (const n of all) tracker.trackCustom('numbered', { n });
    }, numbers);
  }
  const [first, second] = [await openTab(url), await openTab(url)];
  await Promise.all([track(first, 50), track(second, 50)]);
  await track(first, 12);
  await first.goto(`${url}next`);
  await track(first, 12);
  await first.close();
  await track(second, 12);
  await second.close();

  // The next visit sends what the closing tabs couldn't.
  const last = await openTab(url);
  await expect
    .poll(async () => {
      await last.evaluate(() => tracker.flush());
      return (await api(key, 'GET', 'stats/events/series?name=numbered&distinct=data.n&days=2')).rows;
    })
    .toMatchObject([{ count: sent, distinct_count: sent }]);
});
