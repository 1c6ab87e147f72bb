import { readFile } from 'node:fs/promises';
import {
  api,
  button,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  MARKUP,
  open,
  readTable,
  setting,
  sql,
  stat,
  test,
} from './support.js';

const MARCH = 'from=2024-03-01&to=2024-03-31';
const QUOTED = `"${MARKUP.replaceAll('"', '""')}"`;
const HEADER = 'Person,Project,Date,Hours,Objects\n';
const API_WORDS = /parameter|\bevents?\b|\b[a-z]+_[a-z]+\b/i;

test.use({ timezoneId: 'Asia/Shanghai' });

const choose = (page, name, content) =>
  page
    .getByLabel('Choose a file')
    .setInputFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) });
const headline = page => page.getByRole('dialog').locator('.banner-title');
const expectRows = (page, name, rows) => expect.poll(() => readTable(page, name)).toMatchObject(rows);
const expectHours = (key, hours) =>
  expect.poll(async () => (await api(key, 'GET', `stats/timesheet/summary?${MARCH}`)).total.payable_hours).toBe(hours);

async function upload(key, file_name, rows) {
  const url = `${process.env.INGEST_URL}/api/v1/sources?${new URLSearchParams({ file_name, time_zone: 'Asia/Shanghai' })}`;
  const response = await fetch(url, { method: 'POST', headers: { 'X-API-Key': key }, body: HEADER + rows });
  expect(response.ok).toBe(true);
  return response.json();
}

test('a lead imports a sheet, corrects 12 hours to 2 by replacing it, and undoes it', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const dialog = page.getByRole('dialog');
  const name = '<img src=x onerror=alert(1)> 三月.csv';
  const sheet = hours => `Kto,Date,Hours,Note\n张伟,2024-03-04,${hours},${QUOTED}\n${QUOTED},2024-03-05,7.5,\n`;
  async function chooseProject() {
    await expect(headline(page)).toHaveText('Which column is “Project”?');
    await expect(setting(page, 'Project for all rows')).toHaveValue('');
    await setting(page, 'Project for all rows').fill('streets');
    await page.keyboard.press('Enter');
  }

  await upload(key, 'other.csv', '张伟,parks,2024-03-04,1,5\n');
  await open(page, await createKey('analyst,producer,team', { tenant }), 'sources');
  await choose(page, name, `${sheet(12)}bo,2024-03-06,3,\nbo,never,4,\n`);
  await expect(headline(page)).toHaveText('Which column is “Person”?');
  await expect(dialog).not.toContainText(API_WORDS);
  await expect(page.getByRole('table', { name: 'First rows' })).toContainText(MARKUP);
  await expect(page.getByLabel('Use Hours as')).toHaveValue('duration');
  await page.getByLabel('Use Kto as').selectOption('Person');
  await chooseProject();
  await expect(headline(page)).toHaveText('4 rows, 3 people, 26.5 hours');
  await expectRows(page, 'What counts', [
    { Part: 'In the file', Rows: '4', Hours: '26.50' },
    { Part: 'Counts', Rows: '3', Hours: '22.50' },
    { Part: expect.stringContaining('(row 5)'), Rows: '1', Hours: '4.00' },
  ]);
  await expect(dialog).not.toContainText(API_WORDS);
  await button(page, 'Import').click();
  await expectRows(page, 'Imports', [
    {
      File: `${name}\n3 rows, 3 people, 22.5 hours`,
      State: 'Imported',
      By: expect.stringContaining('analyst,producer,team'),
      Rejected: '1 row',
    },
    { State: 'Imported' },
  ]);
  await button(page, `1 row rejected in ${name}`).click();
  await expectRows(page, 'Not counted', [{ Person: 'bo', Hours: '4.00' }]);
  await expectHours(key, 23.5);

  // The person's column is remembered, but the project belongs to one file.
  await page.reload();
  await choose(page, 'fixed.csv', `${sheet(2)}cy,2024-03-07,5,\n`);
  await chooseProject();
  await expectRows(page, 'Changes', [
    { Change: 'Changed', Person: '张伟', Hours: '12.00 → 2.00' },
    { Change: 'Missing', Person: 'bo', Hours: '3.00 → 0.00' },
    { Change: 'New', Person: 'cy', Hours: '5.00' },
  ]);
  await expect(dialog).not.toContainText('replace=');
  await expect(button(page, 'Keep both')).toHaveAttribute('aria-pressed', 'true');
  await button(page, 'Replace the earlier import').click();
  await expect(dialog).toContainText(`Replace takes back ${name}`);
  await expect(dialog).toContainText('1 row that this file lacks');
  await expectRows(page, 'What counts', [{ Hours: '14.50' }, { Hours: '14.50' }]);
  await expectAccessible(page);
  await button(page, 'Replace').click();
  await expectRows(page, 'Imports', [{ State: 'Imported' }, { State: 'Replaced', Actions: '' }, { State: 'Imported' }]);
  await expectHours(key, 15.5);

  await button(page, 'Undo fixed.csv').click();
  await expect(dialog).toContainText('3 rows, 3 people, 14.5 hours');
  await button(page, 'Undo').click();
  await expectRows(page, 'Imports', [{ State: 'Undone' }, { State: 'Replaced' }, { State: 'Imported' }]);
  await expect(page.getByText('from fixed.csv')).toHaveCount(0);
  await expectHours(key, 1);
});

test('a lead resolves and dismisses rejected rows, and adds, corrects and removes entries', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const hours = stat(page, 'Payable hours');
  async function submit(values, label = 'Save') {
    for (const [name, value] of Object.entries(values)) await setting(page, name).fill(value);
    await button(page, label).click();
    await expect(page.getByRole('dialog')).toHaveCount(0);
  }
  await upload(
    key,
    'march.csv',
    `ada,streets,2024-03-04,8,40\nada,streets,2024-03-05,lots,30\n${QUOTED},streets,2024-03-06,5,some\n`,
  );
  await expectHours(key, 8);

  await open(page, await createKey('analyst,producer', { tenant }), `timesheet?${MARCH}`);
  await expect(page.getByText('Not counted: 2 rows, with at least 5 hours.')).toBeVisible();
  await expect(page.getByText('a key with the scope team')).toBeVisible();
  await expect(page.getByRole('alert').or(button(page, 'Add entry'))).toHaveCount(0);

  await open(page, key, `timesheet?${MARCH}&rate=30`);
  await expectRows(page, 'Totals by person', [{ 'Payable hours': '8.00', Amount: '240.00' }]);
  await expectRows(page, 'Not counted', [{ Person: 'ada' }, { Person: MARKUP, Hours: '5.00' }]);
  await button(page, 'Resolve row 3 of march.csv').click();
  await expectAccessible(page);
  await submit({ Hours: '6', Reason: 'Asked Ada' });
  await expect(hours).toHaveText('14.00');
  await button(page, 'Dismiss row 4 of march.csv').click();
  await submit({}, 'Dismiss');
  await expect(page.getByText('Not counted')).toHaveCount(0);

  await page.getByRole('link', { name: 'ada', exact: true }).click();
  await button(page, 'Add entry').click();
  await submit({ Project: 'streets', Day: '2024-03-08', Hours: '2', Reason: MARKUP });
  await expect(hours).toHaveText('16.00');
  await button(page, 'Correct row 2 of march.csv').click();
  await submit({ Hours: '7.3333', Reason: 'Left early' });
  await expect(page.getByText('15.3333 × 30', { exact: true })).toBeVisible();
  await expect(stat(page, 'Amount')).toHaveText('460.00');
  await expectRows(page, 'Imported rows and entries', [
    { Day: '4 Mar 2024', Hours: '7.33', Objects: '40', Project: 'streets', From: 'Entry: Left early' },
    { Day: '5 Mar 2024', Hours: '6.00', Objects: '30', Project: 'streets', From: 'Entry: Asked Ada' },
    { Day: '8 Mar 2024', Hours: '2.00', Objects: '0', From: `Entry: ${MARKUP}` },
  ]);
  await button(page, 'Remove Entry: Left early').click();
  await submit({ Reason: 'Was on leave' }, 'Remove');
  await expect(hours).toHaveText('8.00');

  await page.getByRole('link', { name: /5 Mar/ }).click();
  await expect(page.getByText('6 hours without a time of day.')).toBeVisible();
  await expect(page.getByText('Last event on 8 Mar 2024')).toBeVisible();
  await expect(page.getByRole('main')).not.toContainText(/\d\d:\d\d/);
});

test('work from before the list of imports is taken back by person and day', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await upload(
    key,
    'old.csv',
    'ada,p,2024-03-04,1,1\nada,p,2024-03-05,2,1\nada,p,2024-03-06,3,1\nbo,p,2024-03-04,4,1\n',
  );
  await expectHours(key, 10);
  // Earlier releases kept no record of an upload.
  sql(
    `DELETE FROM control.import_events e USING control.imports i WHERE i.import_id = e.import_id AND i.tenant = :'tenant';
     DELETE FROM control.upload_rows WHERE tenant = :'tenant';
     DELETE FROM control.imports WHERE tenant = :'tenant'`,
    { tenant },
  );

  await open(page, key, 'sources');
  await button(page, 'Earlier imports').click();
  await setting(page, 'Last day').fill('2024-03-31');
  await setting(page, 'First day').fill('2024-03-01');
  await button(page, 'Take back ada on 4 Mar 2024').click();
  await button(page, 'Take back').click();
  await expectRows(page, 'Work by day', [{}, {}, {}]);
  await setting(page, 'Person').selectOption('ada');
  await button(page, 'Take back all').click();
  await expect(page.getByText('5 hours and 2 objects')).toBeVisible();
  await button(page, 'Take back').click();
  await expectHours(key, 4);
});

test('the template holds no work, and its columns are recognized in the chosen encoding', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'sources');
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download template').click()]);
  await choose(page, download.suggestedFilename(), await readFile(await download.path()));
  await expect(page.getByRole('alert')).toContainText('no rows');
  await expect(page.locator('.sheet th bdi')).toHaveText(HEADER.trim().split(','));
  await expect(button(page, 'Import')).toBeDisabled();
  await button(page, 'Cancel').click();

  await choose(page, 'hours.csv', Buffer.from(`${HEADER}\xD5\xC5\xCE\xB0,streets,2024-03-04,7.5,\n`, 'latin1'));
  await expect(headline(page)).toHaveText('1 row, 1 person, 7.5 hours');
  for (const [encoding, Person] of [
    ['windows-1252', 'ÕÅÎ°'],
    ['gb18030', '张伟'],
  ]) {
    await setting(page, 'Encoding').selectOption(encoding);
    await expectRows(page, 'Work by person', [{ Person, Hours: '7.50', Objects: '0' }]);
  }
});
