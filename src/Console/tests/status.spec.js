import { randomUUID } from 'node:crypto';
import { discardDeadLetters, event, expectOpenDeadLetters, produce } from './records.js';
import {
  adminKey,
  api,
  button,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  expectRows,
  MARKUP,
  number,
  open,
  readTable,
  test,
} from './support.js';

const readOverview = () => api(adminKey, 'GET', 'ops/overview');
const headline = page => page.locator('.banner-title');
const part = (page, id) => page.locator(`[data-part="${id}"]`);
const connection = (page, from, to) => page.locator(`[data-connection="${from} ${to}"]`);
const send = (key, count) =>
  api(key, 'POST', 'events/batch', { batch_id: randomUUID(), events: Array.from({ length: count }, () => event()) });

const STORED = /^Everything is stored\.$|^Events are stored as they arrive\.$/;

/** Other specs may have left a warning, such as a failing schedule. */
async function expectStored(page) {
  await expect(part(page, 'events-postgres')).toContainText('Running');
  await expect(connection(page, 'events-topic', 'events-postgres')).toContainText('0 waiting');
  if ((await readOverview()).problems.length === 0) await expect(headline(page)).toHaveText(STORED);
  else await expect(page.locator('.banner.warn .banner-title')).toBeVisible();
}

test.beforeEach(() =>
  expect.poll(readOverview).toMatchObject({ state: 'stored', consumers: [{ state: 'running' }, {}, {}] }),
);
test.afterEach(discardDeadLetters);

test('the picture shows what flows and what is absent, and each part opens its tables', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, await createKey('operator', { tenant: '*' }), 'status');
  await expectStored(page);
  for (const id of ['influxdb', 'events-influx', 'rabbitmq']) await expect(part(page, id)).toContainText('Not set up');
  await expect(part(page, 'events-topic')).toContainText(process.env.TOPIC);
  for (const ends of [
    ['ingest', 'events-topic'],
    ['events-postgres', 'postgres'],
  ])
    await expect(async () => {
      await send(key, 5);
      await expect(connection(page, ...ends)).toContainText(/[1-9]\d*\/s/, { timeout: 1000 });
    }).toPass();
  for (const name of ['Events per second', 'Events waiting', 'Failures'])
    await expect(page.getByRole('img', { name }).locator('canvas')).toBeVisible();
  const day = page.waitForResponse('**/overview/history?hours=24');
  await button(page, 'Last 24 hours').click();
  expect((await day).ok()).toBe(true);
  await expectAccessible(page);

  const { topics, consumers } = await readOverview();
  const { instances } = await api(adminKey, 'GET', 'ops/instances');
  const tables = {
    kafka: {
      Topics: topics.map(t => ({ Topic: t.topic, Partitions: number(t.partitions) })),
      Servers: ['Kafka', 'PostgreSQL'].map(Server => ({ Server, State: 'Available', Breaker: 'Closed' })),
    },
    processors: { Instances: instances.map(i => ({ Process: i.name, State: 'Running', Roles: i.roles.join(', ') })) },
    analysis: {
      Consumers: consumers.map(c => ({ Consumer: c.consumer, State: 'Running', Partitions: number(c.partitions) })),
      'Analysis engines': [{ Engine: `${process.env.PROCESSORS_URL}/`, State: 'Ready', Source: 'static' }],
    },
    influxdb: {},
  };
  for (const [id, expected] of Object.entries(tables)) {
    await part(page, id).getByRole('link').first().click();
    for (const [name, rows] of Object.entries(expected)) await expectRows(page, name, rows);
    if (id === 'influxdb') await expect(page.getByRole('dialog')).toContainText('Pipeline:Influx:Url');
    if (id === 'processors') await expectAccessible(page);
    await page.keyboard.press('Escape');
    await expect(page).not.toHaveURL(/part=/);
  }
});

test('an operator sees that events wait, finds the pause and ends it @journey', async ({ page }) => {
  const { key } = await createTenant();
  const pause = new URLSearchParams({ kind: 'pause', consumer: 'events-postgres', minutes: 10, reason: MARKUP });
  const rule = await api(adminKey, 'POST', `ops/switches?${pause}`);
  try {
    await expect.poll(async () => (await readOverview()).consumers[0].state).toBe('paused');
    await send(key, 7);

    await open(page, adminKey, 'status?tz=Asia/Kathmandu');
    await expect(headline(page)).toHaveText(
      'An operator has paused the consumer events-postgres. 7 events are waiting.',
    );
    const since = new Date((await readOverview()).waiting_since);
    const time = since.toLocaleTimeString('en-GB', { timeZone: 'Asia/Kathmandu', timeStyle: 'short' });
    await expect(page.getByRole('alert')).toContainText(new RegExp(`The oldest arrived at .*${time}`));
    await expect(part(page, 'events-postgres')).toContainText('Paused');
    await expect(connection(page, 'events-topic', 'events-postgres')).toContainText('7 waiting');
    await expect(page.getByRole('listitem').filter({ hasText: 'events-postgres is paused' })).toHaveCount(1);

    await page.getByRole('alert').getByRole('link', { name: 'See why, or resume' }).click();
    await expect(page.getByRole('table', { name: 'Traffic rules' })).toBeInViewport();
    expect(await readTable(page, 'Traffic rules')).toContainEqual(expect.objectContaining({ Reason: MARKUP }));
    await page.getByRole('button', { name: `End pause rule ${rule.id}` }).press('Enter');
    await expectAccessible(page);
    await page.getByRole('button', { name: 'End rule' }).press('Enter');
    await expectStored(page);
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
});

test('a consumer is shown as retrying while its records wait for a store that is down', async ({ page }) => {
  // A real consumer reports "running" only during its attempts to write, so the response is fixed at such a moment.
  const json = await readOverview();
  json.stores.push({ store: 'influxdb', is_available: false });
  json.consumers.push({ consumer: 'events-influx', state: 'running', rate_per_s: 2, lag: 424 });
  await page.route('**/ops/overview', route => route.fulfill({ json }));
  await open(page, adminKey, 'status');
  await expect(part(page, 'events-influx')).toContainText('Retrying');
  await expect(connection(page, 'events-influx', 'influxdb')).toHaveAttribute('data-is-flowing', 'false');
});

test('the headline names a rule that drops events', async ({ page }) => {
  const { tenant } = await createTenant();
  const rule = await api(adminKey, 'POST', `ops/switches?kind=drop&minutes=10&tenant=${tenant}`);
  try {
    await open(page, adminKey, 'status');
    await expect(headline(page)).toHaveText(
      `Traffic rule ${rule.id} is active. Some or all of the events it matches aren't stored.`,
    );
    await expect(page.getByRole('table', { name: 'Traffic rules' })).toContainText(`tenant ${tenant}`);
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
});

test('a few dead letters are one finding for operators and one quiet line for leads', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const [lead, bound] = [
    await createKey('lead', { tenant }),
    await createKey('reader', { tenant, project_id: 'streets' }),
  ];
  const reasons = async reader => (await api(reader, 'GET', 'stats/projects?project_id=streets')).incomplete_reasons;
  await send(key, 397);
  await produce(tenant, 'ada', ['junk', 'junk', 'junk']);
  await expect
    .poll(() => reasons(lead))
    .toMatchObject([{ code: 'open_dead_letters', count: 3, total: 400, is_minor: true }]);
  expect((await api(lead, 'GET', 'stats/projects')).is_complete).toBe(false);
  expect(await reasons(bound)).toEqual([
    { code: 'open_dead_letters', detail: expect.any(String), count: null, is_minor: true },
  ]);

  for (const [reader, line] of [
    [lead, "3 of 400 events couldn't be read."],
    [bound, "A few events couldn't be read."],
  ]) {
    await open(page, reader, 'projects');
    await expect(page.getByText(line)).toHaveCount(1);
    await expect(page.getByRole('main')).not.toContainText(/Provisional|incomplete|dead letter|may be missing/);
  }

  const ofNewProject = await api(lead, 'GET', 'stats/events?project_id=new');
  expect(ofNewProject.incomplete_reasons).toMatchObject([{ count: 3, is_minor: false }]);

  await produce(tenant, 'ada', ['junk', 'junk']);
  await expectOpenDeadLetters(key, 5);
  await open(page, lead, 'projects');
  await expect(headline(page)).toContainText('Provisional');
  await expect(page.getByText("5 of 402 events couldn't be read.")).toHaveCount(1);

  await open(page, adminKey, 'status');
  await expect(part(page, 'events-postgres')).toContainText(/\d+ dead letters/);
  const finding = page.getByRole('listitem').filter({ hasText: "couldn't be processed" });
  await expect(finding).not.toContainText('pipeline dlq');
  await finding.getByRole('link', { name: 'Open dead letters' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Dead letters');
});

test('the page stops saying that everything is stored when it cannot reach Ingest', async ({ page, context }) => {
  await open(page, adminKey, 'status');
  await expectStored(page);
  await context.setOffline(true);
  await expect(headline(page)).toContainText("Ingest isn't responding");
  await expect(part(page, 'postgres')).toHaveCount(0);

  await context.setOffline(false);
  await expectStored(page);
});
