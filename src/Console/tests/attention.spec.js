import { api, createKey, createTenant, expect, expectAccessible, MARKUP, number, open, test } from './support.js';

const card = page => page.getByRole('region', { name: 'Needs attention' });
const repeat = (count, create) => Array.from({ length: count }, (_, n) => create(n)).flat();

function event(daysAgo, user, type, data) {
  const timestamp = new Date(Date.now() - daysAgo * 86_400_000 - 60_000).toISOString();
  return { event_type: type, timestamp, user_id: user, project_id: 'streets', tool: 'editor', data };
}

const status = (daysAgo, user, type, taskId) => event(daysAgo, user, 'task_status', { type, taskId });

const judged = (daysAgo, accepted, all) =>
  repeat(all, n => [
    status(daysAgo + 0.01, 'ada', 'submit', `t-${daysAgo}-${n}`),
    status(daysAgo, 'rev', n < accepted ? 'mark_valid' : 'mark_invalid', `t-${daysAgo}-${n}`),
  ]);

test('a team lead sees who needs help, what is stuck and what fails, and follows the links', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await api(key, 'PUT', 'names', [{ kind: 'user', id: 'ada', name: MARKUP }]);
  await api(key, 'POST', 'events/batch', {
    events: [
      ...repeat(8, day => repeat(20, () => event(day, 'ben', 'user_interaction', { action: 'click' }))),
      ...judged(25, 58, 60),
      ...judged(2, 20, 40),
      ...repeat(3, n => status(10 - n, 'ben', 'start', `${MARKUP}${n}`)),
      ...repeat(25, () => event(0, 'ben', 'error', { type: 'network', message: MARKUP })),
      { ...status(0, 'ben', 'start', 'new'), project_id: 'calm' },
    ],
  });
  const read = async () => (await api(key, 'GET', 'stats/attention')).items;
  await expect
    .poll(async () =>
      (await read()).map(({ kind, evidence: e }) => [kind, e.count ?? e.judged ?? e.in_work, e.baseline_judged]),
    )
    .toEqual([
      ['failing_tool', 25, undefined],
      ['acceptance_drop', 40, 60],
      ['stuck_tasks', 3, undefined],
    ]);
  const items = await read();

  await open(page, key, 'projects?tz=UTC&period=last_month');
  const rows = card(page).getByRole('listitem');
  await expect(rows.locator('.badge')).toHaveText(['Failing tool', 'May need help', 'Stuck tasks']);
  await expect(rows.nth(0)).toContainText(`Most frequent error: “${MARKUP}”`);
  await expect(rows.nth(0)).toContainText('streets · editor has reported 25 errors');
  await expect(rows.nth(0).getByRole('link', { name: 'See the tool' })).toHaveAttribute(
    'href',
    /\/tools\?.*tool=editor/,
  );
  await expect(rows.nth(1)).toContainText(items[1].text);
  const { rate_low, rate_high } = items[1].evidence;
  await expect(rows.nth(1)).toContainText(
    `20 of 40 (likely ${number(100 * rate_low)}% to ${number(100 * rate_high)}%)`,
  );
  await expect(rows.nth(2)).toContainText('3 in work and 2 returned. Longest wait: 25 days.');
  await expectAccessible(page);
  await page.getByRole('button', { name: 'Definition of Stuck tasks' }).click();
  await expect(rows.nth(2)).toContainText(items[2].definition);
  await page.keyboard.press('Escape');

  await rows
    .nth(2)
    .getByRole('link', { name: `${MARKUP}0` })
    .click();
  expect(new URL(page.url()).searchParams.get('task')).toBe(`${MARKUP}0`);
  await page.goBack();
  await rows.nth(1).getByRole('link', { name: MARKUP }).click();
  expect(new URL(page.url()).searchParams.get('user')).toBe('ada');

  await open(page, await createKey('reader', { tenant, project_id: 'calm' }), 'projects');
  await expect(page.locator('.attention')).toHaveText(/^Nothing needs attention\. Checked .* for 1 person\.$/);
  await expectAccessible(page);
});
