import { readFile } from 'node:fs/promises';
import {
  adminKey,
  api,
  createKey,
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

const day = daysAgo => new Date(Date.now() - daysAgo * 86_400_000).toISOString().slice(0, 10);

const shown = work => ({
  'Payable hours': number(work.payable_hours ?? work.active_time_s / 3600, 2),
  Submitted: number(work.tasks_submitted),
  Accepted: number(work.tasks_accepted),
  Fixed: number(work.tasks_fixed),
  Returned: number(work.tasks_returned),
  Reviewed: number(work.tasks_reviewed),
  Objects: number(work.annotations_completed),
});

test("the menu opens last month's timesheet, and its totals equal those of stats/people", async ({ page }) => {
  await open(page, await createKey('reader'), 'people?period=today');
  await page.getByRole('navigation').getByText('Timesheet').click();
  await expect(page.getByRole('combobox', { name: 'Period' })).toHaveValue('last_month');

  const range = `from=${day(30)}&to=${day(2)}&tz=Europe/Berlin`;
  const { people, total } = await api(adminKey, 'GET', `stats/people?${range}&sort=user_name`);
  const pay = await api(adminKey, 'GET', `stats/timesheet/summary?${range}&rate=0.5&pay_by=accepted_task`);
  await open(page, adminKey, `timesheet?${range}&rate=0.5&pay_by=accepted_task`);
  expect(await readTable(page, 'Totals by person')).toEqual(
    people.map(person => ({
      Person: person.user_name ?? person.user_id,
      Amount: number((person.tasks_accepted + person.tasks_fixed) / 2, 2),
      ...shown(person),
    })),
  );
  await expect(stat(page, 'Amount')).toHaveText(number(pay.total.amount, 2));
  for (const label of ['Payable hours', 'Submitted', 'Accepted', 'Reviewed'])
    await expect(stat(page, label)).toHaveText(shown(total)[label]);
  await expectAccessible(page);
});

test('a team lead finds out what to pay Ada, and whether that is final @journey', async ({ page }) => {
  const { key } = await createTenant();
  const range = 'from=2024-03-01&to=2024-03-31';
  await open(page, key, `timesheet?${range}`);
  await expect(page.getByText('No work in this period')).toBeVisible();

  const event = (user_id, event_type, data) => ({
    event_type,
    timestamp: '2024-03-05T10:14:59Z',
    user_id,
    project_id: 'p',
    data,
  });
  const box = { type: 'create', annotationType: 'box', duration: 899_000, success: true };
  const submit = event('ada', 'task_status', { type: 'submit', taskId: 't' });
  await api(key, 'POST', 'events/batch', {
    events: [event('ada', 'annotation', box), event(MARKUP, 'annotation', box), submit],
  });
  await expect
    .poll(() => api(key, 'GET', `stats/timesheet/summary?${range}`))
    .toMatchObject({ is_complete: true, total: { active_hours: 0.5, tasks_submitted: 1 } });
  // The page refreshes only every 20 seconds, and a slow response from Kafka makes completeness unknown.
  await expect(async () => {
    await open(page, key, `timesheet?${range}`);
    expect(await page.locator('.banner-title').textContent()).toBe('This timesheet is complete');
  }).toPass({ timeout: 120_000 });

  await page.getByLabel('Rate').pressSequentially('1,250');
  await expect(page.getByLabel('Rate')).toHaveValue('1,250');
  await expect(stat(page, 'Amount')).toHaveCount(0);
  await page.getByLabel('Rate').press('0');
  await expect(stat(page, 'Amount')).toHaveText('0.62');
  await page.getByLabel('Rate').clear();
  await page.getByLabel('Rate').pressSequentially('18.50');
  await expect(page.getByLabel('Rate')).toHaveValue('18.50');
  await expect(stat(page, 'Amount')).toHaveText('9.26');
  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Totals by person as CSV' }));
  expect(csv).toContain(`"'${MARKUP.replaceAll('"', '""')}",0.25,4.63,`);
  for (const [name, file] of [
    ['Download XLSX', 'timesheet'],
    ['XLSX by day', 'timesheet-days'],
  ]) {
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name }).click()]);
    expect(download.suggestedFilename()).toBe(`${file}-2024-03-01-to-2024-03-31.xlsx`);
    expect(await readFile(await download.path(), 'latin1')).toContain('xl/worksheets/sheet1.xml');
  }

  await page.getByRole('link', { name: 'ada', exact: true }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Timesheet of ada');
  await expect(stat(page, 'Amount')).toHaveText('4.63');
  await page.getByLabel('Pay by').selectOption('accepted_task');
  await expect(stat(page, 'Amount')).toHaveText('0.00');
  await expect(page.getByText('This timesheet may be incomplete')).toBeVisible();
  await expect(page.getByText('Some submissions have no verdict yet')).toBeVisible();
});

test('an annotator sees their own days, whoever the URL names', async ({ page }) => {
  const user_id = 'sim-user-0001';
  const range = `from=${day(30)}&to=${day(2)}`;
  const days = await api(adminKey, 'GET', `stats/timesheet?${range}&user_id=${user_id}&format=json`);
  await open(page, await createKey('reader', { user_id }), `timesheet?${range}&user=sim-user-0002`);
  expect(days.length).toBeGreaterThan(5);
  const rows = await readTable(page, 'Days');
  expect('Reviewed' in rows[0]).toBe(days.some(row => row.tasks_reviewed > 0));
  expect(rows.map(row => ({ Reviewed: '0', ...row }))).toMatchObject(days.map(shown));
  await expectAccessible(page);
});
