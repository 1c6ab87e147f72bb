import { randomUUID } from 'node:crypto';
import { discardDeadLetters, event, expectOpenDeadLetters, produce } from './records.js';
import {
  adminKey,
  api,
  chooseFromMenu,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  MARKUP,
  open,
  readTable,
  stat,
  test,
} from './support.js';

const title = page => page.locator('.banner-title');

async function search(page, text) {
  await page.getByRole('searchbox').fill(text);
  await page.getByRole('searchbox').press('Enter');
}

test.afterEach(discardDeadLetters);

test("an operator finds a person's missing work by name, and follows it to the dead letters", async ({ page }) => {
  const { tenant, key } = await createTenant();
  const [name, bob] = [`Ada ${MARKUP}`, randomUUID()];
  // 18:15 UTC is midnight in Kathmandu.
  const day = new Date(Date.now() - 3 * 86_400_000).toISOString().slice(0, 10);
  const stored = ['18:14', '18:15', '18:16'].map(time => event({ user_id: MARKUP, timestamp: `${day}T${time}:00Z` }));
  await produce(tenant, MARKUP, [
    ...stored,
    event({ user_id: bob }),
    event({ user_id: MARKUP, project_id: undefined }),
    event({ user_id: 'only-failures', project_id: undefined }),
  ]);
  await expectOpenDeadLetters(key, 2);
  await api(key, 'PUT', 'names', [
    { kind: 'user', id: MARKUP, name },
    { kind: 'user', id: bob, name: 'Adam' },
    { kind: 'project', id: 'streets', name: 'City streets' },
  ]);

  await open(page, await createKey('operator', { tenant }), 'search?tz=Asia/Kathmandu');
  await expectAccessible(page);
  await search(page, 'ada');
  await page.getByRole('link', { name }).click();
  await expect(title(page)).toHaveText(`Some events from ${name} aren't stored`);
  const { totals } = await api(key, 'GET', `ops/trail?${new URLSearchParams({ user_id: MARKUP })}`);
  expect(totals).toEqual({ stored: 3, waiting: 0, dropped: 0, dead_lettered: 1 });
  for (const [label, count] of Object.entries({ Stored: 3, Waiting: 0, Dropped: 0, 'Dead letters': 1 }))
    await expect(stat(page, label)).toHaveText(`${count}`);
  expect(await readTable(page, 'Stored by day')).toMatchObject([
    { Project: 'City streets', Events: '2', First: '00:00', Last: '00:01' },
    { Project: 'City streets', Events: '1', First: '23:59' },
  ]);
  await expect(page.getByRole('region', { name: 'Stored by day' })).toContainText('arrived in the period');
  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Stored by day' }));
  expect(csv).toContain(`${day},City streets,streets,1,`);
  await expectAccessible(page);

  await page.getByRole('link', { name: 'Open their dead letters' }).click();
  await expect(title(page)).toHaveText(`1 open dead letter of ${MARKUP}`);
  await page.getByRole('link', { name: 'Missing field' }).click();
  await expect(title(page)).toHaveText('1 open dead letter');

  await chooseFromMenu(page, 'Search');
  for (const [text, answer] of [
    [bob, 'Every accepted event from Adam is stored'],
    ['only-failures', "Some events from only-failures aren't stored"],
    ['stranger', 'Nothing from stranger was accepted'],
  ]) {
    await search(page, text);
    await expect(title(page)).toHaveText(answer);
  }
});

test("a rule that drops a project's events keeps the page from saying that all are stored", async ({ page }) => {
  const { tenant, key } = await createTenant();
  await produce(tenant, 'ada', [event()]);
  const rule = await api(adminKey, 'POST', `ops/switches?kind=drop&minutes=10&tenant=${tenant}&project_id=bridges`);
  try {
    await expect
      .poll(async () => {
        await api(key, 'POST', 'events/batch', { batch_id: randomUUID(), events: [event({ project_id: 'bridges' })] });
        return (await api(key, 'GET', 'ops/trail?user_id=ada')).entries.map(entry => entry.scope);
      })
      .toContain('rule');
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
  await expect.poll(async () => (await api(key, 'GET', 'ops/trail?user_id=ada')).totals.waiting).toBe(0);

  await open(page, key, 'search?q=ada');
  await expect(title(page)).toHaveText('Some events from ada may not be stored');
  expect(await readTable(page, 'Not stored')).toMatchObject([{ State: 'Dropped', Whose: 'Everyone the rule matches' }]);
});

test('an event is found by its id, and by its offset with a key for all tenants', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const [stored, failed] = [event(), event({ timestamp: 'never' })];
  await produce(tenant, 'ada', [stored, failed]);
  await expectOpenDeadLetters(key, 1);
  const { topic, partition, offset, steps } = await api(key, 'GET', `ops/trail/${stored.event_id}`);

  await open(page, key, `search?q=${stored.event_id}`);
  await expect(title(page)).toHaveText('This event is stored');
  expect((await readTable(page, 'History')).map(row => row.Detail)).toEqual(steps.map(step => step.detail));
  await expectAccessible(page);
  await search(page, randomUUID());
  await expect(title(page)).toHaveText('No event found');
  await search(page, `${topic}/${partition}/${offset}`);
  await expect(page.locator('.banner')).toContainText('needs a key for all tenants');
  await search(page, failed.event_id);
  await page.getByRole('link', { name: 'Open the dead letter' }).click();
  await expect(page.locator('pre').first()).toHaveText(JSON.stringify(failed));

  await open(page, adminKey, `search?q=${topic}/${partition}/${offset}`);
  await expect(page.locator('.banner')).toContainText(stored.event_id);
  await search(page, `${topic}/${partition}/${offset + 1e9}`);
  await expect(title(page)).toHaveText("This offset hasn't been processed yet");
});
