import { randomUUID } from 'node:crypto';
import {
  api,
  box,
  button,
  chooseFromMenu,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  MARKUP,
  open,
  storeEvents,
  test,
} from './support.js';

const JUDGED = { timeout: 60_000 };

/** Each event is a number of hours ago, and its fields. */
async function send(key, all) {
  const events = all.map(([hoursAgo, fields]) => ({
    event_id: randomUUID(),
    event_type: 'custom',
    timestamp: new Date(Date.now() - hoursAgo * 3_600_000).toISOString(),
    user_id: 'ada',
    project_id: 'p',
    data: { name: 'frame', ...fields },
  }));
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/events?days=30')).events[0]?.count).toBe(events.length);
}

function sendFrames(key) {
  return send(key, [
    [0, { sensor: MARKUP, ms: 9000 }],
    [3, { sensor: MARKUP, ms: 300 }],
    [8 * 24, { sensor: 'rear', ms: 200 }],
  ]);
}

/** The groups of a tenant's alerts in Alertmanager. */
async function notified(tenant) {
  const url = new URL(`${process.env.ALERTMANAGER_URL}/api/v2/alerts`);
  const Authorization = `Basic ${btoa(`${url.username}:${decodeURIComponent(url.password)}`)}`;
  const alerts = await (await fetch(url.origin + url.pathname, { headers: { Authorization } })).json();
  return alerts.filter(({ labels }) => labels.tenant === tenant).map(({ labels }) => labels.group);
}

test('a lead goes from a chart to a firing alert in Alertmanager, and back to OK @journey', async ({ page }) => {
  test.slow();
  const { tenant, key } = await createTenant();
  await sendFrames(key);
  await open(
    page,
    await createKey('lead', { tenant }),
    'events?name=frame&field=data.ms&statistic=max&group=data.sensor&period=last_30_days',
  );

  await button(page, 'Alert when…').click();
  await page.getByLabel('Upper limit').fill('1000');
  await expect(page.getByRole('dialog').getByRole('status')).toContainText('in 1 interval');
  await expectAccessible(page);
  await button(page, 'Create alert').click();

  const card = page.getByRole('region', { name: 'frame-max-high' });
  const state = card.locator('.badge').first();
  await expect(state).toHaveText('Firing', JUDGED);
  await expect(card.getByRole('img')).toBeVisible();
  await expect(card.getByRole('list').first()).toContainText('onerror');
  await expect.poll(() => notified(tenant), JUDGED).toHaveLength(1);
  await expectAccessible(page);

  await button(page, 'Change limit').click();
  await page.getByLabel('Upper limit').fill('10000');
  await button(page, 'Save').click();
  await expect(state).toHaveText('OK', JUDGED);
  await expect(card.getByRole('list', { name: 'History' }).locator('.badge')).toHaveText(['OK', 'Firing']);
  await expect.poll(() => notified(tenant), JUDGED).toEqual([]);
});

test('an alert for events that stop can be run, deleted and restored, and an analyst only sees it', async ({
  page,
}) => {
  test.slow();
  const { tenant, key } = await createTenant();
  await sendFrames(key);
  await open(page, key, 'events?name=frame&group=data.sensor&period=last_30_days');
  await button(page, 'Alert when…').click();
  await button(page, 'Events stop').click();
  await expect(page.getByRole('dialog').locator('.badge')).toHaveText('Firing');
  // The outage of three hours is shorter than an interval of the chart.
  await expect(page.getByRole('list', { name: 'Times without events' }).getByRole('listitem')).toHaveText([
    /rear.*now/,
    /onerror/,
  ]);
  await button(page, 'Create alert').click();

  const card = page.getByRole('region', { name: 'frame-stops' });
  await expect(card.locator('.badge').first()).toHaveText('Firing', JUDGED);
  await expect.poll(() => notified(tenant), JUDGED).toEqual(['data.sensor=rear']);
  const lastRun = async () => (await api(key, 'GET', 'schedules/frame-stops')).last_run_at;
  const before = await lastRun();
  await button(card, 'Run now').click();
  await expect.poll(lastRun, JUDGED).not.toBe(before);

  await button(card, 'Dismiss').click();
  await expectAccessible(page);
  await button(page.getByRole('dialog'), 'Dismiss').click();
  await expect(card.locator('.badge').first()).toHaveText('OK', JUDGED);

  await button(card, 'Delete').click();
  await expect(card).toBeHidden();
  await button(page, 'Undo').click();
  await expect(card).toBeVisible();

  await open(page, await createKey('analyst', { tenant }), 'events?name=frame');
  await expect(button(page, 'Alert when…')).toBeHidden();
  await chooseFromMenu(page, 'Alerts');
  await expect(card).toBeVisible();
  await expect(card.getByRole('button')).toHaveCount(0);
  await open(page, (await createTenant()).key, 'alerts');
  await expect(page.getByText('No alerts yet')).toBeVisible();
});

test('a card has its name, its rule and its reason in the reader’s terms, and links to its chart', async ({ page }) => {
  const { key } = await createTenant();
  await send(key, [[0, { status: 500, site: 'True', region: 'eu' }]]);
  const [{ timestamp }] = (await api(key, 'GET', 'stats/events/rows?name=frame')).rows;
  const hour = new Date(timestamp).toLocaleString('en-GB', { timeZone: 'Asia/Tokyo', hour: '2-digit' });
  const chart = {
    name: 'frame',
    statistic: 'max',
    field: 'data.status',
    bucket: 'hour',
    group: 'data.region',
    filter: '[["data.site","=","True",true]]',
    project: 'p',
    tz: 'Asia/Tokyo',
  };
  await open(page, key, `events?${new URLSearchParams(chart)}`);
  await button(page, 'Alert when…').click();
  await page.getByLabel('Upper limit').fill('499');
  await page.getByLabel('Name (optional)').fill(`慢 ${MARKUP}`);
  // The first response is lost after the alert was saved.
  await page.route('**/api/v1/schedules/img*', route => route.fetch().then(() => route.abort()), { times: 1 });
  await button(page, 'Create alert').click();
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  await button(page, 'Create alert').click();

  const card = page.getByRole('region', { name: `慢 ${MARKUP}` });
  await expect(card).toContainText(`${hour}:00 was 500, above the limit of 499.`, JUDGED);
  await expect(card).toContainText('Maximum of data.status · Hourly · Above 499 · Project = p · data.site = True');
  expect((await api(key, 'GET', 'schedules')).schedules).toHaveLength(1);
  await card.getByRole('link', { name: 'Open the chart' }).click();
  expect(Object.fromEntries(new URL(page.url()).searchParams)).toMatchObject(chart);
});

test('the title of an alert for one person stays out of its name', async ({ page }) => {
  const { key } = await createTenant();
  await send(key, [[0, {}]]);
  await open(page, key, `events?${new URLSearchParams({ name: 'frame', filter: '[["user_id","=","ada"]]' })}`);
  await button(page, 'Alert when…').click();
  await page.getByLabel('Upper limit').fill('5');
  await page.getByLabel('Name (optional)').fill('Frames of ada');
  await button(page, 'Create alert').click();

  await expect(page.getByRole('region', { name: 'Frames of ada' })).toBeVisible();
  expect((await api(key, 'GET', 'schedules')).schedules).toMatchObject([{ name: 'frame-count-high' }]);
});

test('the card of a schedule from the file has its rule and its chart, and no way to change it', async ({ page }) => {
  await open(page, await createKey('admin', { tenant: 'spec-file' }), 'alerts');
  const card = page.getByRole('region', { name: 'slow-frames' });

  await expect(card).toContainText('Maximum of data.ms · Daily · Above 500 · Project = 7 · data.cached = false');
  await expect(card.getByRole('button')).toHaveText(['Run now']);
  await card.getByRole('link', { name: 'Open the chart' }).click();
  const chart = { name: 'frame', statistic: 'max', field: 'data.ms', project: '7' };
  const params = Object.fromEntries(new URL(page.url()).searchParams);
  expect(params).toMatchObject(chart);
  expect(JSON.parse(params.filter)).toContainEqual(['data.ms', '>=', '10']);
});

test('a share is a percentage with its condition, in English and in Chinese', async ({ page }) => {
  const { key } = await createTenant();
  await send(key, [[24, { status: 500 }]]);
  await api(key, 'PUT', 'schedules/errors', {
    algorithm: 'threshold',
    parameters: { max: 0.100001 },
    cron: '5 * * * *',
    input: { name: 'frame', share: 'data.status=500', window: '7d' },
  });
  await open(page, key, 'alerts');
  const card = page.getByRole('region', { name: 'errors' });

  await expect(card).toContainText('was 100%, above the limit of 10.0001%.', JUDGED);
  await expect(card).toContainText('Share with data.status = 500 · Daily · Above 10.0001%');
  expect((await api(key, 'GET', 'schedules/errors')).reason).toMatch(/data.status=500 .* 100% .* 10.0001%/);
  await page.getByLabel('Language').selectOption({ label: '简体中文' });
  await expect(card).toContainText('100%，高于限值 10.0001%');
  await expect(card).not.toContainText(/limit|frame was/);
});

test('an alert on work events watches each team, and links back to its chart', async ({ page }) => {
  const { key } = await createTenant();
  await storeEvents(key, [box({ label: 'car', duration: 900 }), box({ label: 'bike', duration: 5000 })]);
  await api(key, 'PUT', 'team/people/ada', { team: 'red' });
  const filter = JSON.stringify(['car', 'bus'].map(label => ['data.label', '=', label]));
  const chart = { type: 'annotation', field: 'data.duration', statistic: 'max', group: 'team', filter };
  await open(page, key, `events?${new URLSearchParams(chart)}`);
  await button(page, 'Alert when…').click();
  await page.getByLabel('Upper limit').fill('500');
  await button(page, 'Create alert').click();

  const card = page.getByRole('region', { name: 'annotation-max-high' });
  await expect(card).toContainText(/team=red.*was 900, above the limit of 500/, JUDGED);
  await expect(card).toContainText(
    'Annotations · Maximum of data.duration · Daily · Above 500 · data.label = car or data.label = bus · For each Team',
  );
  await card.getByRole('link', { name: 'Open the chart' }).click();
  expect(Object.fromEntries(new URL(page.url()).searchParams)).toMatchObject(chart);
});

test('the dialog previews some of 300 groups, and refuses more than an alert can check', async ({ page }) => {
  const { key } = await createTenant();
  await storeEvents(
    key,
    Array.from({ length: 10_001 }, (_, id) => ({ event_type: 'custom', data: { name: 'frame', id, site: id % 300 } })),
  );
  await open(page, key, 'events?name=frame&group=data.site');
  await button(page, 'Alert when…').click();
  await page.getByLabel('Upper limit').fill('500');
  await expect(page.getByRole('dialog').locator('.badge')).toHaveText('OK');
  await expect(page.getByRole('dialog')).toContainText('only some of the groups');

  await open(page, key, 'events?name=frame&group=data.id');
  await button(page, 'Alert when…').click();
  await expect(page.getByRole('dialog')).toContainText('each takes up to 10000');

  await page.getByLabel('Upper limit').fill('5');
  await button(page, 'Create alert').click();

  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  expect((await api(key, 'GET', 'schedules')).schedules).toEqual([]);
});

test('a double click deletes one alert, and each deleted one can be restored in its place', async ({ page }) => {
  const { key } = await createTenant();
  const names = async () => (await api(key, 'GET', 'schedules')).schedules.map(({ name }) => name).sort();
  const all = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  for (const name of all)
    await api(key, 'PUT', `schedules/${name}`, { cron: '0 * * * *', input: { name: 'frame', silent_for: '1h' } });
  await open(page, key, 'alerts');
  await expect(page.locator('.badge').getByText('No data')).toHaveCount(all.length, JUDGED);

  for (const name of ['f', 'g']) {
    const remove = button(page.getByRole('region', { name, exact: true }), 'Delete');
    await remove.scrollIntoViewIfNeeded();
    const { x, y } = await remove.boundingBox();
    await page.mouse.click(x + 5, y + 5);
    await expect(remove).toBeHidden();
    await page.mouse.click(x + 5, y + 5);
    await expect(button(page, 'Undo').last()).toBeInViewport();
  }

  expect(await names()).toEqual(['a', 'b', 'c', 'd', 'e', 'h']);
  await button(page, 'Undo').first().click();
  await expect(button(page, 'Undo')).toHaveCount(1);
  await button(page, 'Undo').click();
  await expect.poll(names).toEqual(all);
});
