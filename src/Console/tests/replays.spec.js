// A promotion changes all tenants, so tests/Console.Tests gives this spec a small pipeline of its own.
import {
  adminKey,
  api,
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

const answer = page => page.locator('.banner-title');
const replays = async () => (await api(adminKey, 'GET', 'ops/replays')).replays;

async function act(page, label) {
  await page.getByRole('button', { name: label, exact: true }).click();
  await confirm(page, label);
}

async function confirm(page, label) {
  await page.getByRole('dialog').getByRole('button', { name: label, exact: true }).click();
}

/** A promotion is rejected while the replay is still busy, and the dialog stays open for another try. */
async function confirmUntilDone(page, label) {
  await expect(async () => {
    await confirm(page, label);
    await expect(page.locator('dialog [aria-busy=true]')).toHaveCount(0);
    expect(await page.getByRole('dialog').count()).toBe(0);
  }).toPass();
}

test('an operator starts a replay, compares it, promotes it, rolls back and discards it', async ({ page }) => {
  const { tenant, key } = await createTenant();
  // Each event lasts 45 minutes, so it counts as work only with the replay's limit.
  const events = Array.from({ length: 40 }, (_, day) => ({
    event_type: 'annotation',
    timestamp: new Date(Date.now() - (day + 1) * 86_400_000).toISOString(),
    user_id: 'ada',
    project_id: 'masks',
    data: { type: 'create', annotationType: 'box', duration: 45 * 60_000, success: true },
  }));
  await api(key, 'POST', 'events/batch', { batch_id: tenant, events });
  await api(key, 'PUT', 'names', [{ kind: 'user', id: 'ada', name: MARKUP }]);
  const outliers = async () => (await api(key, 'GET', 'stats/people?period=last_90_days')).total.duration_outliers;
  await expect.poll(outliers).toBe(40);

  await open(page, adminKey, 'replays');
  await page.getByRole('button', { name: 'Start a replay' }).click();
  await page.getByLabel('Name').fill(MARKUP);
  await page.getByLabel('Longest duration').fill('60');
  await confirm(page, 'Start');
  await expect(page.getByRole('alert')).toContainText('name must have');
  await expectAccessible(page);
  await page.getByLabel('Name').fill(tenant);
  await confirm(page, 'Start');
  await expect(answer(page)).toHaveText('Caught up');

  let diff;
  await expect
    .poll(async () => {
      diff = await api(adminKey, 'GET', `ops/replays/${tenant}/diff`);
      return [diff.at_one_moment, diff.pending_tasks];
    })
    .toEqual([true, 0]);
  await page.getByRole('button', { name: 'Compare again' }).click();
  await expect(stat(page, 'Buckets compared')).toHaveText(number(diff.compared));
  await expect(stat(page, 'Changed')).toHaveText(number(diff.differing));
  await expectAccessible(page);
  for (const more = page.getByRole('button', { name: 'Show more' }); await more.count();) await more.first().click();
  const change = { Tenant: tenant, Metric: 'Duration outliers', Live: '40', Replay: '0' };
  expect(await readTable(page, 'Changed totals')).toContainEqual(change);
  await expect
    .poll(() => readTable(page, 'Changed totals'))
    .toContainEqual({ Tenant: tenant, Metric: 'Total time', Live: '0.00 h', Replay: '30.00 h' });
  expect(await readTable(page, 'Changes by person')).toContainEqual({ ...change, Person: MARKUP });
  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Changes by person as CSV' }));
  expect(csv).toContain(`,ada,duration_outliers,${tenant},40,0,count`);

  await act(page, 'Promote');
  await expect(page.getByRole('alert')).toContainText('buckets differ');
  await expectAccessible(page);
  await expect(page.getByRole('dialog')).not.toContainText('--force');
  await page.getByLabel('Force it').check();
  await confirmUntilDone(page, 'Promote');
  await expect(answer(page)).toHaveText('Live');
  expect(await outliers()).toBe(0);

  await page.getByRole('button', { name: 'Roll back' }).click();
  await expect(page.getByRole('dialog')).toContainText(/up to 30 min will count as work, instead of 60 min/);
  await confirmUntilDone(page, 'Roll back');
  await expect(answer(page)).toHaveText('Rolled back');
  await expect(page.getByText('All statistics now come from')).toContainText(
    'rev_1, which counts events of up to 30 min',
  );
  expect(await outliers()).toBe(40);

  // Applying the replay again is a promotion, with its check.
  await page.getByRole('link', { name: 'rev_1' }).click();
  await expect(answer(page)).toHaveText('Live');
  await expect(page.getByRole('button', { name: 'Roll back' })).toHaveCount(0);
  await page.goBack();
  await page.getByRole('button', { name: 'Promote' }).click();
  await expect(async () => {
    await confirm(page, 'Promote');
    await expect(page.getByRole('alert')).toContainText('buckets differ', { timeout: 2000 });
  }).toPass();
  await page.keyboard.press('Escape');

  await act(page, 'Discard');
  await expect.poll(async () => (await replays()).map(replay => replay.name)).not.toContain(tenant);
  const live = (await replays()).find(replay => replay.state === 'live');
  await expect
    .poll(() => readTable(page, 'All replays'))
    .toMatchObject([
      { Replay: live.name, State: 'Live', 'Longest duration': '30 min', Processed: number(live.passed), Left: '0' },
    ]);
  await expectAccessible(page);
});

test('a slow partial replay shows its progress, is never offered for promotion, and can be cancelled', async ({
  page,
}) => {
  const name = `partial-${Date.now()}`;
  await api(adminKey, 'POST', `ops/replays?name=${name}&rate=1&from=2020-01-01T00:00:00Z`);
  await open(page, adminKey, `replays?replay=${name}`);
  await expect(answer(page)).toHaveText('Replaying');
  await expect(page.getByRole('progressbar')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Promote' })).toHaveCount(0);

  await act(page, 'Discard');
  await expect.poll(async () => (await replays()).map(replay => replay.name)).not.toContain(name);
  await open(page, adminKey, `replays?replay=${name}`);
  await expect(page.getByText('No replay has this name')).toBeVisible();
});

test('an operator repairs events, sees what changes, and is told that the originals will be gone', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const event = { event_type: 'custom', timestamp: '2026-03-02T10:00:00Z', user_id: 'ada', project_id: MARKUP };
  await api(key, 'POST', 'events/batch', { events: [{ ...event, data: { name: 'frame_loaded', ms: 0.75 } }] });
  const rows = async () =>
    JSON.stringify(await api(key, 'GET', 'stats/events/rows?name=frame_loaded&from=2026-03-02&to=2026-03-03'));
  await expect.poll(rows).toContain('0.75');

  await open(page, adminKey, 'replays');
  await page.getByRole('button', { name: 'Start a replay' }).click();
  await page.getByText('Repair stored events').click();
  await page.getByLabel('Transform').fill('seconds_to_ms');
  await page.getByLabel('Events since').fill('2026-03-02T00:00:00Z');
  await page.getByLabel('Events before').fill('2026-03-03T00:00:00Z');
  await page.getByLabel('Only this tenant').fill(tenant);
  await confirm(page, 'Start');
  await expect(answer(page)).toHaveText('Caught up');

  await expect
    .poll(() => readTable(page, 'Repaired fields'))
    .toMatchObject([{ Field: 'data.ms', Tenant: tenant, Project: MARKUP, Events: '1' }]);
  expect(await readTable(page, 'Examples')).toMatchObject([{ Before: '0.75', After: '750.0' }]);
  await expectAccessible(page);
  await page.getByRole('button', { name: 'Promote', exact: true }).click();
  await expect(page.getByRole('dialog')).toContainText('The original events are gone after 7 days.');
  await confirmUntilDone(page, 'Promote');
  await expect.poll(rows).toContain('750');
});
