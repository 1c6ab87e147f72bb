// The Kafka snippet writes to the default tenant, so defaults.spec.js runs it.
import { chart, copySnippet, runSnippet, WAITING } from './snippets.js';
import { api, button, createKey, createTenant, expect, expectAccessible, expectRows, open, test } from './support.js';

for (const sender of ['Browser', 'curl', 'Python'])
  test(`the ${sender} snippet turns the empty Events page into a chart, and records no work`, async ({ page }) => {
    const { tenant, key } = await createTenant();
    await open(page, key, '');
    await page.getByRole('link', { name: 'Send a first event' }).click();
    expect(await copySnippet(page, sender)).not.toContain(key);
    await expectAccessible(page);

    await runSnippet(page, sender, { YOUR_API_KEY: await createKey('producer', { tenant }) });

    await expectRows(page, 'All events', [{ Name: 'first_event', Count: '1' }]);
    expect((await api(key, 'GET', 'users')).users).toEqual([]);
    expect((await api(key, 'GET', 'stats/projects')).projects).toEqual([]);
    await open(page, key, '');
    await expect(page.getByRole('link', { name: 'See custom events' })).toBeVisible();
  });

test('Sources charts the first event of the chosen tenant in place @journey', async ({ page }) => {
  const { tenant } = await createTenant();
  const key = await createKey('admin', { tenant: '*' });
  await open(page, key, `sources?tenant=${tenant}`);
  await button(page, 'Send a first event').click();

  await runSnippet(page, 'curl', { YOUR_API_KEY: key });

  await expectAccessible(page);
  await page.getByRole('link', { name: 'Explore it' }).click();
  await expectRows(page, 'Whole period', [{ Count: '1' }]);
  await expect(chart(page)).toBeVisible();
});

test('a key that can only send gets the snippets, and is told how to see the chart', async ({ page }) => {
  const failures = [];
  page.on('response', response => response.status() >= 400 && failures.push(response.url()));
  await open(page, await createKey('producer', { tenant: (await createTenant()).tenant }), '');
  expect(await copySnippet(page, 'Kafka')).toContain('-b YOUR_BROKER -t YOUR_TOPIC');
  await expect(page.getByText("can't read them")).toBeVisible();
  await expect(page.getByText(WAITING)).toBeHidden();
  expect(failures).toEqual([]);
});

test('a period without events does not ask for a first event that has arrived', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'events?period=last_month');

  await runSnippet(page, 'curl', { YOUR_API_KEY: key });

  await expect(page.getByText('Your first event has arrived.')).toBeVisible();
  await expect(page.getByText('Send your first event')).toBeHidden();
});
