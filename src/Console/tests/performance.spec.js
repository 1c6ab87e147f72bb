// This spec gets an Ingest of its own that takes no snapshots, so the advice depends only on the rows inserted here.
import { expect, expectAccessible, loaded, MARKUP, number, readTable, sql, test } from './support.js';

const PROCESS = `${MARKUP}:42`;
const TENANT = `Acme Inc. ${MARKUP}`;

function insert(table, minutesAgo, row) {
  const key = table === 'snapshots' ? "'1.0.0', 'process'" : "'process'";
  sql(`INSERT INTO control.${table} VALUES (now() - ${minutesAgo} * interval '1 minute', ${key}, :'row')`, {
    row: JSON.stringify(row),
  });
}

/** A processor that stores 100 events per second. The interval is long, so that the snapshot stays current. */
function snapshot({ cpuS = 180, lag = 0, ...rest } = {}) {
  const load = { consumer: 'events-postgres', records: 90_000, batches: 90, failures: 0, workers: 3, busy_s: 90 };
  const lags = { lag, lag_before: lag, top_lag: lag, lagging_partitions: 1 };
  return {
    name: PROCESS,
    version: '1.0.0',
    roles: 'events-postgres',
    seconds: 900,
    uptime_s: 86_400,
    resources: { cpu_s: cpuS, cores: 2, memory_bytes: 2 ** 28, memory_use: 0.2, gc_pause_s: 0 },
    round_trips_ms: { postgres: 1 },
    consumers: [{ ...load, ...lags, top_busy_s: 45, wait_s: { postgres: 60 }, partitions: { running: 2 } }],
    reserves: [],
    ...rest,
  };
}

/** Returns the response that the page shows. */
async function show(page) {
  const [response] = await Promise.all([page.waitForResponse('**/ops/advice'), page.goto('/console/performance')]);
  await loaded(page);
  return response.json();
}

const card = (page, name) => page.getByRole('region', { name });
const banner = page => page.locator('.banner').first();

async function expectSummary(page, { summary }) {
  for (const sentence of summary.split('. ')) await expect(banner(page)).toContainText(sentence.replace(/\.$/, ''));
}

async function confirm(page, name) {
  await card(page, 'Trends').getByRole('button', { name }).press('Enter');
  await page.getByRole('dialog').getByRole('button', { name }).press('Enter');
}

test.beforeEach(() => {
  sql('TRUNCATE control.snapshots, control.tuning_steps, control.baseline');
  addHeartbeat();
});

/** Without a processor's heartbeat, the advice is to start one. */
function addHeartbeat() {
  const heartbeat = {
    name: PROCESS,
    version: '1.0.0',
    roles: ['events-postgres'],
    consumers: [],
    partitions: [],
    health: { roads: {} },
    servers: [],
  };
  sql("INSERT INTO control.instances VALUES (gen_random_uuid(), now() + interval '1 hour', :'row')", {
    row: JSON.stringify(heartbeat),
  });
}

test('without snapshots, the page has no score and explains why it cannot save a baseline', async ({ page }) => {
  const advice = await show(page);
  expect(advice).toMatchObject({ state: 'unknown', score: null });
  await expectSummary(page, advice);
  await expect(banner(page)).toHaveClass(/neutral/);
  expect(await readTable(page, 'Score')).toMatchObject(
    advice.objectives.map(() => ({ Result: 'No data', Actual: '–' })),
  );
  await expect(page.locator('.empty')).toHaveCount(3);
  await expect(page.getByRole('button', { name: 'Delete baseline' })).toHaveCount(0);
  await expectAccessible(page);

  const [response] = await Promise.all([page.waitForResponse('**/baseline'), confirm(page, 'Save baseline')]);
  const problem = await response.json();
  expect(problem.code).toBe('no_snapshots');
  await expect(page.getByRole('dialog').getByRole('alert')).toHaveText(problem.detail);
  await expectAccessible(page);
});

test('a limited pipeline shows the cause, the change, the score, the forecasts and the steps', async ({ page }) => {
  const disk = left => [{ kind: 'disk_bytes', server: 'kafka', address: MARKUP, left: left * 2 ** 30 }];
  const tenants = { top: 'other', top_events: 900, all_events: 1000 };
  for (const hours of [2, 3, 4, 5]) insert('snapshots', hours * 60, snapshot({ tenants, reserves: disk(50 + hours) }));
  insert(
    'snapshots',
    0,
    snapshot({
      lag: 50_000,
      reserves: disk(50),
      tenants: { top: TENANT, top_events: 81_000, all_events: 90_000 },
      // 99.8999% are stored within 60 seconds, which would round to the target of 99.9%.
      stored: { events: 1_000_000, delay_s: 1000, later_than10_s: 1001, later_than60_s: 1001 },
    }),
  );
  const step = { process: PROCESS, setting: 'BatchEventsMax', from: 500, to: 1000, before_per_s: 1200 };
  insert('tuning_steps', 2, { ...step, outcome: 'kept', after_per_s: 1500 });
  insert('tuning_steps', 1, { ...step, setting: 'BatchLinger', from: 100, to: 50, outcome: 'backed_off' });

  const advice = await show(page);
  const { bottleneck, objectives, forecasts } = advice;
  expect(bottleneck).toMatchObject({ kind: 'tenant', process: PROCESS });
  await expect(page.locator('.banner-title')).toHaveText(advice.summary.replace(/\.$/, ''));
  for (const text of [TENANT, PROCESS, ...bottleneck.evidence]) await expect(banner(page)).toContainText(text);
  await expect(card(page, 'What to change')).toContainText(bottleneck.change);

  await expect(card(page, 'Score').locator('.stat-value')).toHaveText(`${advice.score}`);
  const rows = await readTable(page, 'Score');
  const results = { true: 'Holds', false: 'Missed', null: 'No data' };
  expect(rows).toMatchObject(objectives.map(o => ({ Objective: o.description, Result: results[o.holds] })));
  const row = name => rows[objectives.findIndex(o => o.name === name)];
  expect(row('stored_within_10s')).toMatchObject({ Result: 'Holds', Actual: '99.89%', Target: '99%' });
  expect(row('stored_within_60s')).toMatchObject({ Result: 'Missed', Actual: '99.89%', Target: '99.9%' });

  expect(forecasts).toMatchObject([{ is_urgent: true }]);
  await expect(page.getByRole('alert')).toContainText(forecasts[0].summary);
  const time = new Date(forecasts[0].runs_out_at).toISOString().slice(11, 16);
  expect(await readTable(page, 'Disk space and retention')).toEqual([
    { Server: `Kafka ${MARKUP}`, Forecast: forecasts[0].summary, 'Runs out': expect.stringContaining(time) },
  ]);
  expect(await readTable(page, 'Auto-tuning')).toMatchObject([
    { Process: PROCESS, Change: 'BatchLinger from 100 to 50 ms', Outcome: 'Backed off', Before: '1,200', After: '–' },
    { Process: PROCESS, Change: 'BatchEventsMax from 500 to 1,000', Outcome: 'Kept', Before: '1,200', After: '1,500' },
  ]);
  await expectAccessible(page);
});

test('a missed objective has its own warning, so that good news keeps its color', async ({ page }) => {
  const stored = { events: 1_000_000, delay_s: 1000, later_than10_s: 1001, later_than60_s: 1001 };
  for (const minutes of [0, 15, 30]) insert('snapshots', minutes, snapshot({ stored }));
  expect(await show(page)).toMatchObject({ state: 'ok' });
  await expect(banner(page)).toHaveClass(/good/);
  await expect(page.locator('.banner.warn')).toContainText('missed in the last hour');
});

test('an operator saves a baseline, sees the headroom and the trends, and deletes the baseline', async ({ page }) => {
  for (const minutes of [0, 15, 30]) insert('snapshots', minutes, snapshot());
  await show(page);
  await confirm(page, 'Save baseline');
  await expect(card(page, 'Trends').getByRole('button', { name: 'Delete baseline' })).toBeVisible();

  sql("UPDATE control.baseline SET saved_at = saved_at - interval '2 hours'");
  sql("UPDATE control.snapshots SET at = at - interval '2 hours'");
  for (const minutes of [0, 15, 30]) insert('snapshots', minutes, snapshot({ cpuS: 270 }));
  const advice = await show(page);
  expect(advice).toMatchObject({ state: 'ok', headroom: { events_per_s: 100 }, score: 100 });
  await expectSummary(page, advice);
  await expect(banner(page)).toHaveClass(/good/);
  expect(advice.trends[0]).toMatchObject({ metric: 'cpu_per_event', change: 0.5 });
  expect(await readTable(page, 'Trends')).toEqual(
    advice.trends.map(t => ({
      Trend: t.summary,
      Roles: t.roles,
      Before: number(t.before, 1),
      Now: number(t.now, 1),
      Unit: t.unit,
    })),
  );
  await expectAccessible(page);

  await confirm(page, 'Delete baseline');
  await expect(card(page, 'Trends').locator('.empty')).toBeVisible();
  expect(await show(page)).toMatchObject({ baseline_saved_at: null, trends: [] });
});

test('while PostgreSQL is unavailable, the advice is withdrawn and Status lists no instances', async ({
  page,
  context,
}) => {
  sql("DELETE FROM control.instances WHERE seen_at > now() + interval '1 minute'");
  const status = await context.newPage();
  await status.goto('/console/status?part=analysis');
  await expect(card(status, 'Analysis engines').locator('.empty')).toBeVisible();
  await status.goto('/console/status?part=processors');
  await expect(status.getByRole('table', { name: 'Instances' })).toContainText('ingest');
  await expect(status.getByRole('dialog')).toContainText('No processor is running');
  addHeartbeat();
  insert('snapshots', 0, snapshot());
  await page.clock.install();
  await show(page);
  await expect(banner(page)).toHaveClass(/good/);

  const server = new URL(process.env.DATABASE_URL);
  const name = server.pathname.slice(1);
  server.pathname = 'postgres';
  const allow = isAllowed => sql(`ALTER DATABASE ${name} ALLOW_CONNECTIONS ${isAllowed}`, {}, server.href);
  allow(false);
  try {
    sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '${name}'`, {}, server.href);
    await page.clock.fastForward(30_000);
    await expect(page.getByRole('alert')).toBeVisible();
    await expect(page.locator('.banner-title')).toHaveCount(0);
    await expect(card(status, 'Instances')).toContainText('PostgreSQL is unavailable');
    await expect(status.locator('.banner-title')).toContainText('PostgreSQL');
    await expectAccessible(status);
  } finally {
    allow(true);
  }
  await expect.poll(async () => (await page.request.get('/api/v1/ops/advice')).status()).toBe(200);
  await page.clock.fastForward(30_000);
  await expect(page.locator('.banner-title')).toBeVisible();
});
