import { randomUUID } from 'node:crypto';
import {
  api,
  button,
  chooseFromMenu,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  MARKUP,
  open,
  test,
} from './support.js';

const JUDGED = { timeout: 60_000 };

async function sendFrames(key) {
  const frame = (sensor, ms, hoursAgo) => ({
    event_id: randomUUID(),
    event_type: 'custom',
    timestamp: new Date(Date.now() - hoursAgo * 3_600_000).toISOString(),
    user_id: 'ada',
    project_id: 'p',
    data: { name: 'frame', sensor, ms },
  });
  const events = [frame(MARKUP, 9000, 0), frame(MARKUP, 300, 3), frame('rear', 200, 72)];
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/events?days=30')).events[0]?.count).toBe(events.length);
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
  await expect(page.getByRole('dialog').getByRole('status')).toContainText('in 1 of');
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
  await button(page, 'Create alert').click();

  const card = page.getByRole('region', { name: 'frame-stops' });
  await expect(card.locator('.badge').first()).toHaveText('Firing', JUDGED);
  await expect.poll(() => notified(tenant), JUDGED).toEqual(['data.sensor=rear']);
  const lastRun = async () => (await api(key, 'GET', 'schedules/frame-stops')).last_run_at;
  const before = await lastRun();
  await button(card, 'Run now').click();
  await expect.poll(lastRun, JUDGED).not.toBe(before);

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
