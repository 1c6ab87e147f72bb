import { adminKey, api, createKey, expect, expectAccessible, expectRows, loaded, open, sql, test } from './support.js';

test.afterEach(() => sql('DELETE FROM control.incidents'));

test('reports warn about lost records until an operator acknowledges the incident', async ({ page }) => {
  sql(`INSERT INTO control.incidents
         (topic, topic_id, partition, generation, is_event_topic, from_offset, to_offset, lost_after, detected_at, stops_partition)
       VALUES ('restored.events', 'restored', 1, 1, true, 20, 80, '2024-03-01 10:00Z', '2024-03-01 12:00Z', true),
              ('restored.events', 'restored', 0, 1, true, 5, 9, '2024-03-01 10:30Z', '2024-03-01 12:04:10Z', false)`);
  const warning = page.getByText('Kafka lost records, so').first();
  const reader = await createKey('reader');
  for (const path of ['timesheet', 'projects']) {
    await open(page, reader, path);
    await expect(warning).toBeVisible();
    await expect(page.getByRole('link', { name: 'Open status' })).toHaveCount(0);
  }
  await expect(page.locator('.banner-title')).toHaveText(/^Provisional · /);
  await expect(page.locator('.attention')).toContainText(/may be incomplete|checks are paused/);

  await open(page, adminKey, 'timesheet');
  await page.getByRole('link', { name: 'Open status' }).first().click();
  await loaded(page);
  await expect(page.locator('.banner-title')).toContainText('Kafka has lost records');
  await expectRows(page, 'Incidents', [
    {
      Topic: 'restored.events',
      Partitions: '0, 1 (stopped)',
      'Send again': expect.stringMatching(/10:00 and .*12:05$/),
    },
  ]);
  await page.getByRole('button', { name: 'Acknowledge the loss in restored.events' }).click();
  await expect(page.getByRole('dialog')).toContainText('may be stored twice');
  await expectAccessible(page);
  const acknowledgement = page.waitForRequest('**/acknowledge');
  await page.getByRole('dialog').getByRole('button', { name: 'Acknowledge' }).click();
  // Every POST without a body has this type. Behind some proxies, the routes that aren't audited depend on it.
  expect(await (await acknowledgement).headerValue('content-type')).toBe('application/json');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(page.getByRole('table', { name: 'Incidents' })).toHaveCount(0);
  await expect(warning).toHaveCount(0);
  expect((await api(adminKey, 'GET', 'ops/incidents')).incidents).toEqual([]);
});
