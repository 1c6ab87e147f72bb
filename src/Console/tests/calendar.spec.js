import {
  api,
  button,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  MARKUP,
  open,
  setting,
  test,
} from './support.js';

test("the team's zone applies to the open tab and to other viewers, unless their link has one", async ({ page }) => {
  const { tenant, key } = await createTenant();
  await open(page, key, 'calendar?tz=Europe/Berlin');
  await button(page, 'Change').click();
  await setting(page, 'Time zone').selectOption('Asia/Shanghai');
  for (const day of ['Saturday', 'Monday']) await page.getByLabel(day).check();
  await expectAccessible(page);
  await button(page, 'Save').click();
  await expect(page.getByText('Monday and Saturday')).toBeVisible();
  await page.getByRole('link', { name: 'People' }).click();
  const zone = page.getByLabel('Time zone');
  await expect(zone).toHaveValue('Asia/Shanghai');

  const reader = await createKey('reader', { tenant });
  await open(page, reader, 'people');
  await expect(zone).toHaveValue('Asia/Shanghai');
  await expect(page.getByRole('link', { name: 'Calendar', includeHidden: true })).toHaveCount(0);
  await open(page, reader, 'people?tz=Europe/Berlin');
  await expect(zone).toHaveValue('Europe/Berlin');

  await open(page, key, 'calendar');
  await button(page, 'Change').click();
  await setting(page, 'Time zone').selectOption('');
  await button(page, 'Save').click();
  await expect(page).toHaveURL(/tz=UTC$/);
});

test("a lead adds, edits and removes days, and keeps a colleague's change", async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'calendar?tz=America/Los_Angeles');
  const old = { from: '2020-01-01', to: '2020-01-01', is_working: false, name: null };
  await api(key, 'PUT', 'team/calendar', { time_zone: null, working_weekdays: null, special_days: [old] });
  async function save(values) {
    for (const [label, value] of Object.entries(values)) await setting(page, label).fill(value);
    await button(page, 'Save').click();
  }
  const entries = page.getByRole('listitem');

  await button(page, 'Add days').click();
  await save({ 'First day': '2099-10-01', 'Last day': '2099-10-07', Name: MARKUP });
  await expect(entries).toContainText([`7 Oct 20997 days off ${MARKUP}`]);
  await button(page, 'Add days').click();
  await setting(page, 'Kind').selectOption('Extra working days');
  await save({ 'First day': '2099-10-03' });
  await expect(page.getByRole('alert')).toContainText('2099-10-03');
  await save({ 'First day': '2099-10-10' });
  await expect(entries).toContainText(['7 days off', '1 extra working day']);
  await expectAccessible(page);

  await entries.last().getByText('Edit').click();
  await save({ 'Last day': '2099-10-11' });
  await entries.first().getByText('Remove').click();
  await expect(entries).toHaveText([/2 extra working days/]);
  expect((await api(key, 'GET', 'team/calendar')).special_days).toEqual([
    old,
    { from: '2099-10-10', to: '2099-10-11', is_working: true, name: null },
  ]);
});
