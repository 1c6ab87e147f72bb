// Opens pages of several origins against an Ingest with the default settings. Then it opens the rejected trackers
// again, against one that lists their origin and its name. Each sender has its own project, which the test looks for.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from './until.js';

const { chromium } = createRequire(new URL('../../../src/Tracker/package.json', import.meta.url))('playwright-core');
const [executablePath, defaultPort, listingPort] = process.argv.slice(2);
const releasedTracker = readFileSync(new URL('../../Fixtures/tracker-0.5.0/tracker.js', import.meta.url), 'utf8');

const BATCH = '/api/v1/events/batch';
const TABLE = 'user,project,date,hours\nada,imported,2026-01-05,2\n';
const batchOf = project_id =>
  JSON.stringify({
    events: [{ event_type: 'custom', timestamp: new Date(), user_id: 'ada', project_id, data: { name: 'sent' } }],
  });

const server = createServer((_, response) =>
  response.writeHead(200, { 'Content-Type': 'text/html' }).end('<title>Tool</title>'),
).listen(0, '127.0.0.1');
await once(server, 'listening');
const loopback = `http://127.0.0.1:${server.address().port}`;
const profile = mkdtempSync(join(tmpdir(), 'foreign-page-'));

/** The page, the address that its tracker sends to, and its project. */
const REJECTED = [
  ['http://tool.test', 'http://ingest', 'kept_for_origin'],
  [loopback, 'http://pipeline.test', 'kept_for_name'],
  ['http://pipeline.test/health/live', 'http://pipeline.test', 'kept_for_own_name'],
];

/** Starts the browser with the same storage each time. The names of Ingest lead to the given port. */
async function browse(port, visit) {
  const rules = [
    `MAP tool.test ${new URL(loopback).host}`,
    ...['ingest', 'pipeline.test', 'rebound.test'].map(name => `MAP ${name} 127.0.0.1:${port}`),
  ];
  const context = await chromium.launchPersistentContext(profile, {
    executablePath,
    args: ['--no-proxy-server', `--host-resolver-rules=${rules}`],
    chromiumSandbox: process.getuid() !== 0,
  });
  context.setDefaultTimeout(90_000);
  try {
    await visit(async url => {
      const page = await context.newPage();
      await page.goto(url);
      return page;
    });
  } finally {
    await context.close();
  }
}

/** Returns the status that a script sees: 0 for an opaque response, and 'blocked' for none. */
const request = (target, url, options) =>
  target.evaluate(
    ([url, options]) =>
      fetch(url, options).then(
        response => response.status,
        () => 'blocked',
      ),
    [url, options],
  );

async function assertCannotReadOrImport(target) {
  for (const path of ['/health', '/api/v1/stats/people'])
    assert.equal(await request(target, `http://ingest${path}`), 'blocked');
  await request(target, 'http://ingest/api/v1/sources/table', { method: 'POST', body: TABLE, mode: 'no-cors' });
}

const postJson = (target, project) =>
  request(target, `http://ingest${BATCH}`, {
    method: 'POST',
    body: batchOf(project),
    headers: { 'Content-Type': 'application/json', 'X-API-Key': 'unused' },
    credentials: 'include',
  });

async function startTracker(page, apiUrl, projectId, tracksEvent) {
  await page.evaluate(
    async ([apiUrl, projectId, tracksEvent]) => {
      window.tracker = PipelineTracker.EfficiencyTracker.getInstance({ apiUrl, userId: 'ada', projectId });
      if (tracksEvent) tracker.trackCustom('sent');
      await tracker.flush();
    },
    [apiUrl, projectId, tracksEvent],
  );
}

const statsOf = page => page.evaluate(() => tracker.getStats());
const delivered = page =>
  until(
    `${page.url()} delivers its event`,
    () => statsOf(page),
    ({ accepted }) => accepted === 1,
  );

try {
  await browse(defaultPort, async open => {
    const foreign = await open('http://tool.test');
    await foreign.setContent('<iframe sandbox="allow-scripts" srcdoc="Origin: null"></iframe>');
    for (const frame of foreign.frames()) {
      await assertCannotReadOrImport(frame);
      await request(frame, `http://ingest${BATCH}`, { method: 'POST', body: batchOf('foreign'), mode: 'no-cors' });
      assert.equal(await postJson(frame, 'foreign'), 'blocked');
    }

    // After DNS rebinding, a website's page has the same origin as Ingest, and can set most headers.
    const rebound = await open('http://rebound.test/health/live');
    const headers = { 'X-Forwarded-Host': 'localhost', 'Sec-Pipeline-Client': 'cli' };
    assert.equal(await request(rebound, '/api/v1/stats/people', { headers }), 403);
    assert.equal(await request(rebound, BATCH, { method: 'POST', body: batchOf('rebound'), headers }), 403);

    const own = await open('http://ingest/health/live');
    assert.equal(await request(own, BATCH, { method: 'POST', body: batchOf('own_page'), mode: 'no-cors' }), 200);

    const local = await open(loopback.replace('127.0.0.1', 'localhost'));
    await assertCannotReadOrImport(local);
    assert.equal(await postJson(local, 'loopback_json'), 200);
    await local.addScriptTag({ url: 'http://ingest/tracker.js' });
    await startTracker(local, 'http://ingest', 'loopback_tracker', true);
    await delivered(local);

    for (const [url, apiUrl, project] of REJECTED) {
      const page = await open(url);
      await page.addScriptTag({ content: releasedTracker });
      const attempted = Promise.race(['requestfinished', 'requestfailed'].map(name => once(page, name)));
      await startTracker(page, apiUrl, project, true);
      await attempted;
      const { accepted, dropped } = await statsOf(page);
      assert.deepEqual({ project, accepted, dropped }, { project, accepted: 0, dropped: 0 });
    }
  });

  await browse(listingPort, async open => {
    for (const [url, apiUrl, project] of REJECTED) {
      const page = await open(url);
      await page.addScriptTag({ content: releasedTracker });
      await startTracker(page, apiUrl, project, false);
      await delivered(page);
    }
  });
} finally {
  server.close();
  rmSync(profile, { recursive: true });
}
