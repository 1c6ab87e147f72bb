import {
  api,
  button,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  expectRows,
  MARKUP,
  open,
  stat,
  test,
} from './support.js';

const event = (tool, day, event_type, data) => ({
  event_type,
  timestamp: `2024-03-${day}T09:00:00Z`,
  user_id: 'ada',
  project_id: 'streets',
  tool,
  data,
});

const action = (tool, day, name, duration) =>
  event(tool, day, 'tool_efficiency', { tool: 'box', action: name, duration, success: true });

test('the tool that slowed down comes first, and each tool has a page', async ({ page }) => {
  const { key } = await createTenant();
  const events = [
    action('editor', '05', 'save', 1200),
    ...[3000, 3000, 4000].map(ms => action('editor', 11, 'save', ms)),
    event('editor', 12, 'performance', { fps: 30 }),
    action(MARKUP, 12, 'load', 2000),
    action(MARKUP, 12, 'frame_switch', 0),
    event('sheet', 12, 'user_interaction', { action: 'heartbeat' }),
    event(undefined, 13, 'error', { type: 'network', message: 'Timeout' }),
  ];
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/projects/streets')).events).toBe(events.length);
  await open(page, key, 'tools?from=2024-03-11&to=2024-03-17&tz=UTC');

  await expect(page.locator('.banner.warn')).toContainText(/editor typically takes 3.0 s to save.*1.2 s.*1 error/);
  await expect(page.locator('.stat dt')).toHaveText(['Load time', 'Save time', 'Frame rate', 'Errors']);
  await expectRows(page, 'By tool', [
    {
      Tool: 'editor',
      'Load time': '–',
      'Save time': expect.stringMatching(/^3.0 s\n↑.* from 1.2 s\nSlowest 5%: 3.9 s$/),
      'Frame rate': '30 fps\nSlowest 5%: 30 fps',
      Errors: '0',
    },
    { Tool: MARKUP, 'Save time': '–' },
    { Tool: 'Unnamed tool', Errors: '1' },
  ]);
  await button(page, 'Slowest 5%').click();
  await expect(page.getByRole('img', { name: 'By day: Save time, slowest 5%' })).toBeVisible();

  await page.getByRole('link', { name: MARKUP }).click();
  await expect(page.locator('h1')).toHaveText(MARKUP);
  await expect(page.locator('.stat-value')).toHaveText(['2.0 s', '0']);
  await page.getByRole('link', { name: 'All tools' }).click();
  await expect(stat(page, 'Errors')).toHaveText('1');
});

test("an operator opens a tool's errors, which leave with their erased user", async ({ page }) => {
  const { tenant, key } = await createTenant();
  const error = (tool, day, message) => event(tool, day, 'error', { type: 'TypeError', message });
  const events = [
    error('editor', 11, MARKUP),
    error('editor', 12, MARKUP),
    { ...error('editor', 12, 'Timeout'), user_id: 'bo' },
    error(undefined, 13, 'Crash'),
  ];
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/projects/streets')).events).toBe(events.length);
  const path = 'tools?from=2024-03-11&to=2024-03-17&tz=UTC';
  await open(page, key, path);
  await expectAccessible(page);

  await page.getByRole('link', { name: '3 errors' }).click();
  await expect(page.locator('h1')).toHaveText('Errors of editor');
  const [markup, timeout, crash] = [
    { Message: MARKUP, Count: '2', 'Last time': expect.stringMatching(/12 Mar 2024.*09:00/) },
    { Message: 'Timeout', Count: '1' },
    { Message: 'Crash', Count: '1' },
  ];
  await expectRows(page, 'By message', [markup, timeout]);
  await page.goBack();
  await page.getByRole('row', { name: 'Unnamed tool' }).getByRole('link', { name: '1' }).click();
  await expectRows(page, 'By message', [crash]);
  await page.getByRole('link', { name: 'All tools' }).click();
  await stat(page, 'Errors').getByRole('link').click();
  await expectRows(page, 'By message', [markup, { ...crash, Tool: 'Unnamed tool' }, timeout]);
  await expectAccessible(page);

  await api(key, 'DELETE', 'events/events/ada');
  await expect
    .poll(() => api(key, 'GET', 'ops/tool-errors?from=2024-03-11&to=2024-03-17'))
    .toMatchObject({ errors: 1, unlisted: 0, messages: [{ message: 'Timeout' }] });

  await open(page, await createKey('lead', { tenant }), `${path}&errors=list`);
  await expect(page.locator('.banner')).toContainText('editor reported 1 error.');
  await expect(page.locator('.banner a, .stat a')).toHaveCount(0);
});
