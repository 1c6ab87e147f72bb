import { randomUUID } from 'node:crypto';
import {
  adminKey,
  api,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  MARKUP,
  number,
  open,
  readTable,
  stat,
  test,
} from './support.js';

/** On a busy machine, a server may miss a probe, which makes the state unknown for a moment. */
async function readStatus() {
  let status;
  await expect(async () => {
    status = await api(adminKey, 'GET', 'ops/status');
    expect(status.state).not.toBe('unknown');
  }).toPass();
  return status;
}

const consumerState = async () => (await readStatus()).consumers[0].state;
const verdict = page => page.locator('.banner-title');

/** The sentence for a pipeline without a backlog. Other specs may have left dead letters. */
async function storedSentence() {
  const count = (await readStatus()).open_dead_letters;
  return `Everything is stored${count ? `, except ${number(count)} dead letter${count === 1 ? '' : 's'}` : ''}`;
}

test.beforeEach(() =>
  expect.poll(async () => `${(await readStatus()).state} ${await consumerState()}`).toBe('stored running'),
);

test('the page shows the status, the findings and the instances of the API', async ({ page }) => {
  // Tabs that aren't visible don't refresh, so the page keeps the responses that are compared.
  await page.addInitScript(() => Object.defineProperty(document, 'hidden', { value: true }));
  const key = await createKey('operator', { tenant: '*' });
  const response = async path => (await page.waitForResponse(`**/api/v1/ops/${path}`)).json();
  let status;
  let list;
  let instances;
  let engines;
  await expect(async () => {
    [status, list, { instances, engines }] = await Promise.all([
      response('status'),
      response('findings'),
      response('instances'),
      open(page, key, 'status'),
    ]);
    expect([status.state, list.is_complete, engines[0].state]).toEqual(['stored', true, 'ready']);
  }).toPass();
  const { findings } = list;

  await expect(verdict(page)).toHaveText(await storedSentence());
  await expect(stat(page, 'Waiting')).toHaveText('0');
  await expect(stat(page, 'Arriving')).toHaveText(number(status.topics[0].rate_per_s, 1));
  await expect(stat(page, 'Storing')).toHaveText(number(status.consumers[0].rate_per_s, 1));
  await expect(stat(page, 'Dead letters')).toHaveText(number(status.open_dead_letters));
  const flow = row => ({ 'Per second': number(row.rate_per_s, 1), Lag: number(row.lag) });
  expect(status.consumers.map(c => c.consumer)).toEqual(['events-postgres', 'analysis', 'results-postgres']);
  expect(await readTable(page, 'Consumers')).toMatchObject(
    status.consumers.map(c => ({ Consumer: c.consumer, Partitions: number(c.partitions), ...flow(c) })),
  );
  expect(await readTable(page, 'Topics')).toEqual(
    status.topics.map(t => ({ Topic: t.topic, Partitions: number(t.partitions), ...flow(t) })),
  );
  expect(await readTable(page, 'Stores')).toMatchObject(
    ['Kafka', 'PostgreSQL'].map((name, i) => ({
      Store: name,
      Breaker: 'Closed',
      'Latency (ms)': number(status.stores[i].latency_ms, 1),
      ...flow(status.stores[i]),
    })),
  );
  expect(instances.map(i => i.roles.includes('ingest')).sort()).toEqual([false, true]);
  expect(await readTable(page, 'Instances')).toMatchObject(
    instances.map(i => ({
      Process: i.name,
      State: i.is_live ? 'Running' : 'Not responding',
      Roles: i.roles.join(', '),
      Address: i.address,
    })),
  );
  expect(await readTable(page, 'Analysis engines')).toEqual([
    {
      Engine: `${process.env.PROCESSORS_URL}/`,
      State: 'Ready',
      Source: 'static',
      Weight: '1',
      Pending: number(engines[0].pending),
      Responses: number(engines[0].responses),
    },
  ]);
  for (const text of findings.length ? findings.map(f => f.finding) : ['no problems'])
    await expect(page.getByRole('region', { name: 'Findings' })).toContainText(text);

  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Topics as CSV' }));
  expect(csv).toContain(process.env.TOPIC);
  await expectAccessible(page);
});

test('an operator sees that events are behind, finds the pause and ends it @journey', async ({ page }) => {
  const { key } = await createTenant();
  const pause = new URLSearchParams({ kind: 'pause', consumer: 'events-postgres', minutes: 10, reason: MARKUP });
  const rule = await api(adminKey, 'POST', `ops/switches?${pause}`);
  try {
    await expect.poll(consumerState).toBe('paused');
    const events = [1, 2, 3, 4, 5, 6, 7].map(duration => ({
      event_type: 'annotation',
      timestamp: new Date().toISOString(),
      user_id: 'ada',
      project_id: 'streets',
      data: { type: 'create', annotationType: 'box', duration, success: true },
    }));
    await api(key, 'POST', 'events/batch', { batch_id: randomUUID(), events });

    await open(page, adminKey, 'status?tz=Asia/Kathmandu');
    const since = new Date((await readStatus()).behind_since);
    const time = since.toLocaleTimeString('en-GB', { timeZone: 'Asia/Kathmandu', timeStyle: 'short' });
    await expect(verdict(page)).toHaveText(new RegExp(`^7 events are behind since .*${time}$`));
    await expect(page.getByRole('table', { name: 'Findings' })).toContainText('events-postgres is paused');
    await expect.poll(async () => (await readTable(page, 'Consumers'))[0]).toMatchObject({ State: 'Paused', Lag: '7' });
    await expect
      .poll(() => readTable(page, 'Traffic rules'))
      .toContainEqual(expect.objectContaining({ Reason: MARKUP }));

    await page.getByRole('button', { name: `End pause rule ${rule.id}` }).press('Enter');
    await expectAccessible(page);
    await page.getByRole('button', { name: 'End rule' }).press('Enter');
    await expect(verdict(page)).toHaveText(await storedSentence());
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
});

test('the sentence mentions a rule that drops events', async ({ page }) => {
  const { tenant } = await createTenant();
  const rule = await api(adminKey, 'POST', `ops/switches?kind=drop&minutes=10&tenant=${tenant}`);
  try {
    await open(page, adminKey, 'status');
    await expect(verdict(page)).toHaveText(/^Everything is stored, except .*what traffic rules drop$/);
    await expect(page.getByRole('table', { name: 'Traffic rules' })).toContainText(`tenant ${tenant}`);
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
});

test('the page stops saying that everything is stored when it cannot reach Ingest', async ({ page, context }) => {
  await open(page, adminKey, 'status');
  await expect(verdict(page)).toContainText('Everything is stored');
  await context.setOffline(true);
  await expect(verdict(page)).toHaveCount(0);
  await expect(page.getByRole('alert')).toContainText("isn't responding");

  await context.setOffline(false);
  await expect(verdict(page)).toContainText('Everything is stored');
});
