// This spec gets a pipeline of its own, with RabbitMQ, and with keys but no tokens. Its last test stops the processors.
import { randomUUID } from 'node:crypto';
import { event, expectOpenDeadLetters, produce } from './records.js';
import { adminKey, api, button, chooseFromMenu, expect, open, test } from './support.js';

const headline = page => page.locator('.banner-title');
const readOverview = () => api(adminKey, 'GET', 'ops/overview');

async function control(action) {
  expect((await fetch(`${process.env.CONTROL_URL}/${action}`, { method: 'POST' })).status).toBe(200);
}

test('a key that lacks its first character gets an error', async ({ page }) => {
  await page.goto('/');
  await page.getByLabel('API key or token').fill(adminKey.slice(1));
  await page.keyboard.press('Enter');
  await expect(page.getByRole('alert')).toContainText('plk_');
});

test('Status follows RabbitMQ as it stops and returns', async ({ page }) => {
  const rabbit = page.locator('[data-part="rabbitmq"]');
  const toRabbit = page.locator('[data-connection="processors rabbitmq"]');
  await open(page, adminKey, 'status');
  await expect(headline(page)).toHaveText('Everything is stored.');
  await expect(rabbit).toContainText('Available');

  await control('rabbitmq/stop');
  await expect
    .poll(readOverview)
    .toMatchObject({ problems: [{ cause: 'server_down', subject: 'rabbitmq', is_critical: true }] });
  await api(adminKey, 'POST', 'events/batch', { batch_id: randomUUID(), events: [event()] });
  await produce('default', 'ada', ['junk']);
  await expect.poll(readOverview).toMatchObject({
    state: 'stored',
    problems: [{ cause: 'server_down', subject: 'rabbitmq' }, { cause: 'dead_letters' }],
    rabbitmq: { waiting: 1 },
  });
  await expect(headline(page)).toHaveText('RabbitMQ is down. Retries are on hold.');
  await expect(page.getByRole('alert')).toContainText('Events still reach PostgreSQL.');
  await expect(rabbit).toContainText('Down');
  await expect(toRabbit).toContainText('1 waiting');
  expect((await api(adminKey, 'GET', 'ops/advice')).bottleneck.kind).toBe('rabbitmq');

  await control('rabbitmq/start');
  await expect.poll(readOverview).toMatchObject({ problems: [{ cause: 'dead_letters' }], rabbitmq: { waiting: 0 } });
  expect((await api(adminKey, 'GET', 'ops/dead-letters')).dead_letters).toMatchObject([
    { published_at: expect.any(String) },
  ]);
  await api(adminKey, 'POST', 'ops/dead-letters/discard', {});
  await expect(headline(page)).toHaveText('Everything is stored.');
  await expect(rabbit).toContainText('Available');
  await expect(toRabbit).not.toContainText('1 waiting');
});

test('without processors, Performance agrees with Status, and a redriven record cannot be discarded', async ({
  page,
}) => {
  await produce('default', 'ada', [event({ project_id: undefined })]);
  await expectOpenDeadLetters(adminKey, 1);
  await control('processors/stop');

  await open(page, adminKey, 'performance');
  expect(await headline(page).textContent()).toBe('No processor is running');
  await chooseFromMenu(page, 'Status');
  await expect(headline(page)).toContainText('No processor is running.');

  await chooseFromMenu(page, 'Dead letters');
  await page.getByRole('link', { name: 'Missing field' }).click();
  await button(page, 'Fix and redrive…').click();
  await page.getByLabel('Value of project_id').fill('streets');
  await button(page, 'Redrive 1 record').click();
  await button(page, 'Done').click();
  await button(page, 'Discard…').click();
  await button(page, 'Discard 1 record').click();
  await expect(page.getByRole('dialog')).toContainText('1 record skipped. The event was redriven and is waiting');
});
