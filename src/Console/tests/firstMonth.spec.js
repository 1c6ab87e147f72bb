// A team in its first month, whose only source is a spreadsheet with dates and hours.
import { api, createKey, createTenant, expect, expectRows, open, readTable, sendFile, stat, test } from './support.js';

const MARCH = 'from=2025-03-01&to=2025-03-31';
const PHONE = { width: 375, height: 667 };
const SHEET = `Name,Project,Date,Hours
Ada,Street scenes at night,2025-03-03,2
Ada,Street scenes at night,2025-03-04,1
Maximiliane Wolfeschlegelsteinhausen,Street scenes at night,2025-03-04,0.5
`;

const headlines = page => page.locator('.stat dt');

/** The cells that reach beyond their card, and so are cut off or need scrolling. */
const cellsOutside = page =>
  page.locator('.card :is(td, .heat-tick)').evaluateAll(cells =>
    cells
      .filter(cell => {
        const [own, card] = [cell, cell.closest('.card')].map(element => element.getBoundingClientRect());
        return (
          own.width > 0 && (own.left < card.left || own.left + cell.scrollWidth > Math.min(card.right, innerWidth))
        );
      })
      .map(cell => cell.textContent),
  );

let lead;
let annotator;
test.beforeAll(async () => {
  const { tenant, key } = await createTenant();
  expect((await sendFile(key, SHEET, {})).ok).toBe(true);
  await api(key, 'PUT', 'pay/currency', { currency: 'CNY' });
  await api(key, 'PUT', 'pay/rates?start_date=2025-03-01', { amount: 30, unit: 'hour' });
  await api(key, 'PUT', 'team/calendar', {
    time_zone: 'UTC',
    working_weekdays: ['monday', 'sunday'],
    special_days: [],
  });
  lead = await createKey('lead', { tenant });
  annotator = await createKey('reader', { tenant, user_id: 'Ada' });
  await expect
    .poll(async () => (await api(key, 'GET', `stats/timesheet/summary?${MARCH}`)).total.payable_hours)
    .toBe(3.5);
});

test('People has no empty numbers, and compares only those who worked before', async ({ page }) => {
  await open(page, lead, `people?${MARCH}`);
  await expect(headlines(page)).toHaveText(['Hours', 'Active people']);
  expect((await readTable(page, 'People'))[0]).toEqual({ Person: 'Ada', Hours: '3.0' });
  await expect(page.getByRole('main')).not.toContainText(/compared|before|↑/);

  await open(page, lead, 'people?from=2025-03-04&to=2025-03-04');
  await expect(page.getByText('compared with 3 Mar 2025')).toBeVisible();
  await expectRows(page, 'People', [{ Hours: '1.0\n↓ 50% from 2.0' }, { Hours: '0.5' }]);
});

test('the heatmap shows all of 90 days at both widths', async ({ page }) => {
  await open(page, lead, 'people?from=2025-01-01&to=2025-03-31');
  for (const size of [page.viewportSize(), PHONE]) {
    await page.setViewportSize(size);
    await expect(page.locator('a.heat:visible')).toHaveCount(2 * 90);
    await expect(page.locator('.heat-tick:visible')).toHaveText(['6 Jan', '27 Jan', '17 Feb', '10 Mar']);
    expect(await cellsOutside(page)).toEqual([]);
  }
});

test('My work starts with pay, and shows no zeros, tasks, objects or invented times of day @journey', async ({
  page,
}) => {
  await open(page, annotator, `person?${MARCH}`);
  await expect(page.getByText('1 hour without a time of day.')).toBeVisible();
  await expect(headlines(page)).toHaveText(['Pay for March 2025', 'Hours']);
  await expect(stat(page, 'Pay for March 2025')).toHaveText('CN¥90.00');
  await expect(page.getByRole('main')).not.toContainText(/task|submitted|object|compared|\d\d:\d\d/i);
  await page.getByRole('link', { name: 'CN¥90.00' }).click();
  await expect(page.locator('.banner-title')).toHaveText('CN¥90.00 for March 2025');
});

test.describe('on a phone', () => {
  test.use({ viewport: PHONE });

  test("an annotator's timesheet starts with the hours, and has an amount only with a rate", async ({ page }) => {
    await open(page, annotator, `timesheet?${MARCH}`);
    await expect(headlines(page)).toHaveText(['Payable hours']);
    await expect(page.locator('.page-header + .stats')).toBeInViewport({ ratio: 1 });
    expect(Object.keys((await readTable(page, 'Days'))[0])).toEqual(['Day', 'Payable hours', 'Projects']);
    await page.getByText('Estimate pay or download').click();
    await page.getByLabel('Rate').pressSequentially('12.5');
    await expect(stat(page, 'Amount')).toHaveText('37.50');
    await expect(page.getByLabel('Rate')).toBeFocused();
  });

  test('no table is cut off', async ({ page }) => {
    for (const path of [
      'manage-people',
      `timesheet?${MARCH}`,
      `timesheet?${MARCH}&user=Ada`,
      'pay?month=2025-03',
      'rates',
    ]) {
      await open(page, lead, path);
      await expect(page.getByRole('table').first()).toBeVisible();
      expect(await cellsOutside(page), path).toEqual([]);
    }
  });
});

test.describe('in Chinese', () => {
  test.use({ locale: 'zh-CN', timezoneId: 'America/Los_Angeles' });

  test('months, money, zones and weekdays follow the language', async ({ page }) => {
    await open(page, lead, 'pay?month=2025-03&tz=America/Los_Angeles');
    await expect(page.locator('.banner-title')).toHaveText('2025年3月：¥105.00');
    await open(page, lead, 'people?tz=Asia/Shanghai');
    await expect(page.getByLabel('时区').locator(':checked')).toHaveText('中国标准时间');
    await open(page, lead, 'calendar');
    await expect(page.getByText('星期一和星期日')).toBeVisible();
  });

  test('an invitation still works after switching the language', async ({ page }) => {
    const { secret } = await api(lead, 'POST', 'access/annotators?user_id=Ada');
    await page.goto(`/console/invitation#${secret}`);
    await page.getByLabel('语言').selectOption('en');
    await page.getByRole('button', { name: 'Accept invitation' }).click();
    await expect(page.getByRole('textbox', { name: 'Your key' })).toBeVisible();
    await expect(page.getByLabel('Language')).toHaveCount(0);
  });
});
