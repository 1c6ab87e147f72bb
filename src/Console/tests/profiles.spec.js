import {
  api,
  button,
  createTenant,
  expect,
  expectAccessible,
  expectRows,
  loaded,
  MARKUP,
  open,
  sendFile,
  setting,
  stat,
  test,
} from './support.js';

const DAY = 'from=2025-03-03&to=2025-03-03&tz=UTC';
const SHEET = `user,project,date,hours
张伟,streets,2025-03-03,2
张 伟,streets,2025-03-03,1
Li/Na,fields,2025-03-03,0.5
`;

test('a lead merges, renames, groups and archives, and undoes it', async ({ page }) => {
  const { key } = await createTenant();
  const { import_id } = await (await sendFile(key, SHEET, {})).json();
  // Li/Na is held, because it could be two people.
  await api(key, 'POST', `imports/${import_id}/uncounted/count`, {});
  await expect
    .poll(async () => (await api(key, 'GET', `stats/timesheet/summary?${DAY}`)).total.payable_hours)
    .toBe(3.5);

  await open(page, key, `people?${DAY}`);
  await page.getByRole('link', { name: 'Manage people 1 similar name' }).click();
  await loaded(page);
  await expectAccessible(page);
  await button(page, 'Review 张 伟').click();
  await button(page, 'Merge').click();
  await expectRows(page, 'Everyone', [{ Ids: 'Li/Na' }, { Ids: '张伟, 张 伟' }]);
  await button(page, 'Edit 张伟').click();
  await setting(page, 'Name').fill('Zhang Wei');
  await setting(page, 'Team or vendor').fill(MARKUP);
  await button(page, 'Save').click();
  await expectRows(page, 'Everyone', [{}, { Person: 'Zhang Wei', Team: MARKUP }]);

  // Both rows have only a date, so their hours are added.
  await open(page, key, `timesheet?${DAY}`);
  await page.getByLabel('Team', { exact: true }).selectOption(MARKUP);
  await expectRows(page, 'Totals by person', [{ Person: 'Zhang Wei', 'Payable hours': '3.00' }]);
  await page.getByRole('link', { name: 'Zhang Wei' }).click();
  await expect(page.locator('.day-entries li')).toHaveCount(2);
  await expect(stat(page, 'Payable hours')).toHaveText('3.00');

  await open(page, key, `person?user=Li%2FNa&${DAY}`);
  await button(page, 'Same person as…').click();
  await setting(page, 'Same person as').selectOption('张伟');
  await expectAccessible(page);
  await button(page, 'Merge').click();
  await page.waitForURL(url => url.searchParams.get('user') === '张伟');
  await button(page, 'Undo merge of Li/Na').click();
  await button(page, 'Undo merge').click();
  await button(page, 'Archive').click();
  await expect(button(page, 'Restore')).toBeVisible();

  await open(page, key, `people?${DAY}`);
  await expectRows(page, 'People', [{ Person: 'Li/Na' }]);
  await button(page, 'Show archived').click();
  await expectRows(page, 'People', [{ Person: 'Zhang Wei' }, { Person: 'Li/Na' }]);

  await open(page, key, 'projects?project=fields');
  await button(page, 'Archive project').click();
  await expect(button(page, 'Restore project')).toBeVisible();
  await page.getByRole('link', { name: 'All projects' }).click();
  await expectRows(page, 'Progress', [{ Project: 'streets' }]);
  await page.getByText('1 archived project').click();
  await page.getByRole('link', { name: 'fields' }).click();
  await button(page, 'Restore project').click();
  await expect(button(page, 'Archive project')).toBeVisible();
});
