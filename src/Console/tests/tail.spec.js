import { discardDeadLetters, event, expectOpenDeadLetters, produce } from './records.js';
import { api, button, createTenant, expect, expectAccessible, expectRows, MARKUP, open, test } from './support.js';

const TABLE = 'Latest events';

test.afterEach(discardDeadLetters);

test('an operator watches events arrive, pauses, filters and opens a dead letter', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await open(page, key, 'tail');
  await expect(page.getByText('Waiting for events')).toBeVisible();

  const data = { name: 'lidar_frame_loaded', points: 120_000, sensor: MARKUP };
  await produce(tenant, 'ada', [event(), event({ event_type: 'custom', user_id: MARKUP, data })]);
  const custom = { Event: 'lidar_frame_loaded\ncustom', Counted: '–', Details: JSON.stringify(data) };
  const annotation = { State: 'Stored', Person: 'ada\nin streets', Counted: '1 s' };
  await expectRows(page, TABLE, [custom, annotation]);

  await page.clock.install();
  await button(page, 'Pause').click();
  await produce(tenant, 'ada', [event({ project_id: undefined })]);
  await expectOpenDeadLetters(key, 1);
  await page.clock.runFor(5000);
  await expectAccessible(page);
  await expectRows(page, TABLE, [custom, annotation]);
  await button(page, 'Resume').click();
  const failed = { State: 'Dead letter', Details: expect.stringContaining('missing_field: project_id') };
  await expectRows(page, TABLE, [failed, custom, annotation]);

  await page.getByLabel('User id').fill(MARKUP);
  await page.keyboard.press('Enter');
  await expectRows(page, TABLE, [custom]);
  await page.getByRole('link', { name: data.name }).click();
  await expectRows(page, 'Whole period', [{ Count: '1' }]);
  await page.goBack();
  await page.goBack();
  await expect(page.getByLabel('User id')).toHaveValue('');
  await page.getByLabel('Event name').fill(data.name);
  await page.keyboard.press('Enter');
  await expectRows(page, TABLE, [custom]);
  await page.goBack();
  await page.getByLabel('Event type').selectOption('annotation');
  await page.reload();
  await expectRows(page, TABLE, [failed, annotation]);
  await page.getByRole('table').getByRole('link').first().click();
  await expect(page).toHaveURL(/dead-letters.*offset=/);
});

test('what HTTP rejects appears beside the tail, by reason and field', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'tail');
  const card = page.getByRole('region', { name: 'Rejected over HTTP' });
  await expect(card).toContainText('Nothing in the last 15 minutes.');

  const wrong = event({ event_type: 'frame_loaded' });
  await api(key, 'POST', 'events/batch', { events: [event(), wrong, wrong] });

  await expect(card.getByRole('listitem')).toHaveText([/^Invalid value2 eventsevent_type/]);
  await expectAccessible(page);
});

test('the tail continues after an outage, and says if it skipped ahead', async ({ page }) => {
  await open(page, (await createTenant()).key, 'tail');
  await page.route('**/ops/tail?*', route => route.abort());
  await expect(page.getByRole('alert')).toBeVisible();
  const json = { entries: [], next_cursor: 'MQ', more: false, skipped: true };
  await page.route('**/ops/tail?*', route => route.fulfill({ json }));
  await expect(page.getByText('skipped ahead')).toBeVisible();
  await expect(page.getByRole('alert')).toBeHidden();
});
