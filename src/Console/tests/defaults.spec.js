// This spec gets an empty pipeline with the default settings: no keys and no operations API.
import { copySnippet, hasKcat, runSnippet } from './snippets.js';
import { chooseFromMenu, expect, expectAccessible, loaded, test } from './support.js';

const SETTING = 'Pipeline__Ingest__Operations=true';

test.use({ timezoneId: 'Europe/Berlin' });

test('every page opens without signing in, and the console names the setting for the others', async ({ page }) => {
  const failures = [];
  page.on('response', response => response.status() >= 400 && failures.push(response.url()));
  const menu = page.getByRole('navigation').locator('a:not([target])');
  const pages = ['Projects', 'People', 'Quality', 'Timesheet', 'Sources', 'Events', 'Tools'];
  await page.goto('/');
  // This pipeline has no engine, so Analyses has a test of its own.
  await expect(menu).toHaveText(pages.toSpliced(-1, 0, 'Analyses', 'Alerts'));
  for (const name of pages) {
    await chooseFromMenu(page, name);
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(name);
    await loaded(page);
  }
  await chooseFromMenu(page, 'Sources');
  await expect(page.getByText('To list, undo or correct imports')).toContainText(SETTING);
  await expect(page.getByRole('button', { name: 'Sign out' })).toHaveCount(0);
  await expect(page.getByRole('navigation')).toContainText(SETTING);

  await page.goto('/console/access');
  await expect(page.getByRole('main')).toContainText('Pipeline__Auth__Mode=Keys');
  await page.goto('/console/calendar');
  await expect(page.getByRole('main')).toContainText(SETTING);
  await page.goto('/console/status');
  await expect(page.getByRole('main')).toContainText(SETTING);
  await expectAccessible(page);
  expect(failures).toEqual([]);
});

test('the snippets need no key, and the one for Kafka leads to a chart', async ({ page }) => {
  await page.goto('/console/events');
  for (const sender of ['Browser', 'curl', 'Python']) expect(await copySnippet(page, sender)).not.toContain('YOUR_');
  test.skip(!(await hasKcat()), 'apt-get install kcat');
  await runSnippet(page, 'Kafka', { YOUR_BROKER: process.env.KAFKA, 'efficiency.events': process.env.TOPIC });
});

test('a lead chooses the time zone of a table, unless a column in use says UTC', async ({ page, request }) => {
  const dialog = page.getByRole('dialog');
  const choose = column =>
    page.getByLabel('Choose a file').setInputFiles({
      name: 'hours.csv',
      mimeType: 'text/csv',
      buffer: Buffer.from(`Person,Project,${column},Boxes,Exported UTC\nada,streets,2024-03-14 00:30,35,2024-04-01\n`),
    });
  await page.goto('/console/sources');
  await choose('Timestamp (UTC)');
  await dialog.getByLabel('Use Timestamp (UTC) as').selectOption('Date');
  await expect(dialog).toContainText('Times without an offset are read in UTC.');
  await dialog.getByRole('button', { name: 'Cancel' }).click();

  await choose('Timestamp');
  await dialog.getByRole('button', { name: 'Europe/Berlin' }).click();
  await expect(dialog).toContainText('Times without an offset are read in Europe/Berlin.');
  await dialog.getByRole('button', { name: 'Import', exact: true }).click();
  const dayInUtc = async () => (await request.get('/api/v1/events/stats/ada?from=2024-03-13&to=2024-03-13')).json();
  await expect.poll(dayInUtc).toMatchObject({ annotations_completed: 35 });
});

test('without an engine, the Analyses page says whom to ask', async ({ page }) => {
  await page.goto('/console/analyses');
  await expect(page.getByRole('alert')).toContainText('Ask your operator to start an analysis engine.');
});

test('a file with a doubtful row is refused with the setting to turn on', async ({ page }) => {
  const buffer = Buffer.from('Person,Project,Date,Hours,Note\nbo,p,2024-05-06,8,\nbo,p,2024-05-07,8,Unpaid leave\n');
  await page.goto('/console/sources');
  await page.getByLabel('Choose a file').setInputFiles({ name: 'may.csv', mimeType: 'text/csv', buffer });
  await expect(page.getByRole('dialog').locator('.banner').first()).toContainText('Operations=true');
  await expect(page.getByRole('button', { name: 'Import', exact: true })).toBeDisabled();
});
