import { adminKey, api, button, chooseFromMenu, expect, loaded, open, test } from './support.js';

const title = page => page.getByRole('heading', { level: 1 });

test("the console follows the first of the browser's languages that it has", async ({ page }) => {
  await page.addInitScript(() =>
    Object.defineProperty(navigator, 'languages', { value: location.hash.slice(1).split(',') }),
  );
  const cases = { zh: '登录', 'de,zh-SG,en': '登录', 'en-GB,zh-CN': 'Sign in', 'zh-TW': 'Sign in', 'en@x': 'Sign in' };
  for (const [i, [languages, expected]] of Object.entries(cases).entries()) {
    await page.goto(`/console/?case=${i}#${languages}`);
    await expect(title(page), languages).toHaveText(expected);
  }
});

test("charts are drawn although the browser's language isn't a valid tag", async ({ page }) => {
  await page.addInitScript(() => {
    Object.defineProperties(navigator, { language: { value: 'C' }, languages: { value: ['C'] } });
  });
  await open(page, adminKey, 'tools');
  await expect(page.locator('.chart canvas')).toBeVisible();
});

test("the switch downloads a language and remembers it, and an English page keeps the menu's language", async ({
  page,
}) => {
  const catalogs = [];
  page.on('request', request => request.url().includes('zh-CN') && catalogs.push(request.url()));
  await open(page, adminKey, 'people?from=2024-03-01&to=2024-03-05');
  expect(catalogs).toEqual([]);

  await page.getByLabel('Language').selectOption({ label: '简体中文' });
  await expect(title(page)).toHaveText('人员');
  await expect(page.locator('html')).toHaveAttribute('lang', 'zh-CN');
  await expect(page.getByLabel('时间范围').locator(':checked')).toHaveText('2024年3月1日 – 2024年3月5日');

  await chooseFromMenu(page, '搜索');
  await expect(title(page)).toHaveText('Search');
  await expect(page.locator('html')).toHaveAttribute('lang', 'zh-CN');
  await expect(page.getByRole('main')).toHaveAttribute('lang', 'en');
  await expect(page.locator('nav [aria-current=page]')).toHaveText('搜索');
  await page.goBack();
  await expect(title(page)).toHaveText('人员');
  await page.getByLabel('语言').selectOption('en');
  await expect(title(page)).toHaveText('People');
});

for (const [locale, errorTitle] of [
  ['en', ''],
  ['zh-CN', '此密钥不存在、已撤销或已过期。 '],
])
  test.describe(locale, () => {
    test.use({ locale });

    test('an error has its English detail, after a title in other languages', async ({ page }) => {
      const detail = 'The API key is unknown, revoked or expired.';
      await page.goto('/console/');
      await page.locator('[name=credential]').fill('plk_wrong');
      await page.keyboard.press('Enter');
      await expect(page.getByRole('alert')).toHaveText(errorTitle + detail);
      await expect(page.getByRole('alert').locator('[lang=en]')).toHaveText(detail);
    });
  });

test.describe('in a Chinese browser', () => {
  test.use({ locale: 'zh-CN' });

  test("a metric's definition is translated, but not in the API", async ({ page }) => {
    await open(page, adminKey, 'people');
    const response = page.waitForResponse('**/metrics/definitions');
    await button(page, '“工时”的定义').first().click();
    expect(await (await response).json()).toEqual(await api(adminKey, 'GET', 'metrics/definitions'));
    await expect(page.locator(':popover-open code')).toContainText('active_time_s');
    await expect(page.locator(':popover-open span').last()).toHaveText(/\p{Script=Han}。$/u);
  });

  test('a warning about incomplete data needs no further download', async ({ page }) => {
    await page.route('**/codes-zh-CN-*.js', route => route.abort());
    await open(page, adminKey, 'timesheet?period=this_month');
    await expect(page.getByText('此时段尚未结束，可能还会有新的工作。')).toBeVisible();
  });

  test('a failed download gives an English page, or says what to do', async ({ page }) => {
    await page.route('**/*zh-CN*.js', route => route.abort());
    await open(page, adminKey, 'calendar');
    await chooseFromMenu(page, 'Quality');
    await loaded(page);
    await expect(title(page)).toHaveText('Quality');

    await page.route('**/start-*.js', route => route.abort());
    await page.reload();
    await expect(page.locator('body')).toContainText('Reload the page.');
  });
});
