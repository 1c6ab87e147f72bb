import { readFile } from 'node:fs/promises';
import { OPTIONS } from '../src/imports/settings.ts';
import { event } from './records.js';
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
  QUOTED,
  sendFile,
  setting,
  sql,
  stat,
  test,
} from './support.js';

const MARCH = 'from=2024-03-01&to=2024-03-31';
const HEADER = 'Person,Project,Date,Hours,Objects\n';
const API_WORDS = /parameter|\bevents?\b|\b[a-z]+_[a-z]+\b/i;

test.use({ timezoneId: 'Asia/Shanghai' });

const choose = (page, name, content) =>
  page
    .getByLabel('Choose a file')
    .setInputFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) });
const headline = page => page.getByRole('dialog').locator('.banner-title');
const choices = page => page.locator('.import-choices button');
const answer = (page, hours) => choices(page).getByText(`(${hours} hours)`).click();
const expectHours = (key, hours) =>
  expect.poll(async () => (await api(key, 'GET', `stats/timesheet/summary?${MARCH}`)).total.payable_hours).toBe(hours);

async function upload(key, file_name, rows) {
  const response = await sendFile(key, HEADER + rows, { file_name, time_zone: 'Asia/Shanghai' });
  expect(response.ok).toBe(true);
  return response.json();
}

test('a preview has one box of doubts, and the column choices on its first screen', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'sources');
  await choose(page, 'hours.csv', 'Wer,Date,Hours,Boxen\nAnna Schmidt,03/04/2024,8,35\nanna schmidt,04/04/2024,7,41\n');
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('All of it will count.');
  await expect(dialog.locator('.banner.warn')).toHaveText([/look alike.*Some settings are guesses/]);
  await expect(page.getByLabel('Use Wer as')).toBeInViewport();
  await expectAccessible(page);
});

test('a lead imports a sheet, corrects 12 hours to 2 by replacing it, and undoes it @journey', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const dialog = page.getByRole('dialog');
  const name = '<img src=x onerror=alert(1)> 三月.csv';
  const sheet = hours => `Kto,Date,Hours,Note\n张伟,2024-03-04,${hours},${QUOTED}\n${QUOTED},2024-03-05,7.5,\n`;
  async function chooseProject() {
    await expect(setting(page, 'Project for all rows')).toHaveValue('No project');
    await setting(page, 'Project for all rows').fill('streets');
    await page.keyboard.press('Enter');
  }

  await upload(key, 'other.csv', '张伟,parks,2024-03-04,1,5\n');
  await open(page, await createKey('analyst,producer,team', { tenant }), 'sources');
  await choose(page, name, `${sheet(12)}bo,2024-03-06,3,\nbo,never,4,\n`);
  await expect(dialog).toContainText('Some settings are guesses.');
  await expect(dialog).not.toContainText(API_WORDS);
  await expect(page.getByRole('table', { name: 'First rows' })).toContainText(MARKUP);
  await expect(page.getByLabel('Use Hours as')).toHaveValue('duration');
  await expect(page.getByLabel('Use Kto as')).toHaveValue('user_id');
  await chooseProject();
  await expect(headline(page)).toHaveText('3 rows, 22.5 hours will count');
  await expect(dialog.locator('.banner').first()).toContainText(/has 4 rows, 26.5 hours.*row 5: /);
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
  await expectRows(page, 'Differences', [{}, {}, {}]);
  await expect(dialog).not.toContainText('replace=');
  await button(page, 'Replace the earlier import').click();
  await expectRows(page, 'Changes', [
    { Change: 'Changed', Person: '张伟', Hours: '12.00 → 2.00' },
    { Change: 'Missing', Person: 'bo', Hours: '3.00 → 0.00' },
    { Change: 'New', Person: 'cy', Hours: '5.00' },
  ]);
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
  await expectRows(page, 'Days', [
    { Day: 'Mon, 4 Mar 2024', 'Payable hours': '7.33', Objects: '40', Projects: 'streets' },
    { Day: 'Tue, 5 Mar 2024', 'Payable hours': '6.00', Objects: '30', Projects: 'streets' },
    { Day: 'Fri, 8 Mar 2024', 'Payable hours': '2.00', Objects: '0' },
  ]);
  await expect(page.locator('tr .day-entries li > span')).toHaveText([
    'Entry: Left early',
    'Entry: Asked Ada',
    `Entry: ${MARKUP}`,
  ]);
  const dayLink = await page.getByRole('link', { name: /5 Mar/ }).elementHandle();
  await button(page, 'Remove Entry: Left early').click();
  await submit({ Reason: 'Was on leave' }, 'Remove');
  await expect(hours).toHaveText('8.00');

  // A link must keep its day when a refresh removes the row above it.
  await expectRows(page, 'Days', [{}, {}]);
  await dayLink.press('Enter');
  await expect(page.getByText('6 hours without a time of day.')).toBeVisible();
  await expect(page.getByText('Last event on 8 Mar 2024')).toBeVisible();
  await expect(page.getByRole('main')).not.toContainText(/\d\d:\d\d/);
});

test('a day with many rows lists them on demand, each with its own work', async ({ page }) => {
  const { key } = await createTenant();
  await upload(
    key,
    'day.csv',
    ['a', 'b', 'c', 'd'].map((project, i) => `ada,${project},2024-03-04,${i + 1},0\n`).join(''),
  );
  await expectHours(key, 10);
  await open(page, key, `timesheet?${MARCH}&user=ada`);
  await expect(page.getByRole('table')).toHaveCount(1);
  await expectRows(page, 'Days', [{ 'Payable hours': '10.00', 'Imported rows and entries': '4 rows' }]);
  await page.locator('summary', { hasText: '4 rows' }).click();
  await expect(page.getByRole('listitem').filter({ hasText: 'row 4 of day.csv' })).toContainText('c · 3 hours');
  await expectAccessible(page);
  await button(page, 'Remove row 4 of day.csv').click();
  await setting(page, 'Reason').fill('Wrong sheet');
  await button(page, 'Remove').click();
  await expectRows(page, 'Days', [{ 'Payable hours': '7.00' }]);
});

test('a row is listed beside the day that has its hours in the selected zone', async ({ page }) => {
  const { key } = await createTenant();
  await upload(key, 'east.csv', 'ada,p,2024-03-05,09:00-11:00,0\nada,p,2024-03-06,3,0\n');
  await expectHours(key, 5);
  await open(page, key, 'timesheet?from=2024-03-01&to=2024-03-31&tz=America/Los_Angeles&user=ada');
  await expectRows(page, 'Days', [
    { Day: 'Mon, 4 Mar 2024', 'Imported rows and entries': expect.stringContaining('row 2 of east.csv') },
    { 'Payable hours': '0.00', 'Imported rows and entries': '' },
    { Day: 'Wed, 6 Mar 2024', 'Imported rows and entries': expect.stringContaining('row 3 of east.csv') },
  ]);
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
  await choose(page, 'new.csv', `${HEADER}ada,p,2024-03-05,7,1\n`);
  await expect(button(page, 'Import')).toBeDisabled();
  await expect(choices(page)).toHaveText(['Keep both', 'Earlier imports']);
  await expect(page.getByRole('dialog')).not.toContainText(API_WORDS);
  await choices(page).last().click();
  await button(page, 'Take back ada on 4 Mar 2024').click();
  await button(page, 'Take back').click();
  await expectRows(page, 'Work by day', [{}, {}, {}]);
  await setting(page, 'Person').selectOption('ada');
  await button(page, 'Take back all').click();
  await expect(page.getByText('5 hours and 2 objects')).toBeVisible();
  await button(page, 'Take back').click();
  await expectHours(key, 4);
  await setting(page, 'Person').selectOption('Everyone');
  await button(page, 'Take back bo on 4 Mar 2024').click();
  await button(page, 'Take back').click();
  await expect(page.getByText('No such work in this period')).toBeVisible();
  await expect(setting(page, 'Source')).toHaveValue('table');
  await page.keyboard.press('Escape');
  await expect(headline(page)).toHaveText('1 row, 1 person, 7 hours');
});

test('the template holds no work', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'sources');
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Download template').click()]);
  await choose(page, download.suggestedFilename(), await readFile(await download.path()));
  await expect(page.getByRole('alert')).toContainText('no rows');
  await expect(page.locator('.sheet th bdi')).toHaveText(HEADER.trim().split(','));
  await expect(button(page, 'Import')).toBeDisabled();
});

test("a lead chooses the encoding of a file that isn't UTF-8, and the next file starts with it", async ({ page }) => {
  const { key } = await createTenant();
  const sheet = day => Buffer.from(`${HEADER}\xD5\xC5\xCE\xB0,streets,2024-03-0${day},7.5,\n`, 'latin1');
  const firstRows = page.getByRole('table', { name: 'First rows' });
  await open(page, key, 'sources');
  await choose(page, 'monday.csv', sheet(4));
  await expect(headline(page)).toHaveText('Which encoding does this file have?');
  await expect(page.getByRole('dialog')).not.toContainText(API_WORDS);
  await expect(button(page, 'Import')).toBeDisabled();
  for (const [encoding, Person] of [
    ['windows-1252', 'ÕÅÎ°'],
    ['gb18030', '张伟'],
  ]) {
    await page.getByLabel('Encoding').selectOption(encoding);
    await expect(firstRows).toContainText(Person);
    await expectRows(page, 'Work by person', [{ Person, Hours: '7.50' }]);
    await expect(page.getByRole('columnheader', { name: 'Objects', exact: true })).toHaveCount(0);
  }
  await button(page, 'Import').click();
  await expectHours(key, 7.5);

  await choose(page, 'tuesday.csv', sheet(5));
  await expect(firstRows).toContainText('张伟');
  await expect(page.getByLabel('Encoding')).toHaveValue('gb18030');
});

test('a lead answers each question about a sheet, can change an answer, and is asked once @journey', async ({
  page,
}) => {
  const { key } = await createTenant();
  const sheet = day => `Person,Project,Date,Regular hours,Overtime hours,Break (min)\nada,p,2024-03-0${day},8,2,30\n`;
  await open(page, key, 'sources');
  await choose(page, 'monday.csv', sheet(4));
  await expect(choices(page)).toHaveText([/\(10 hours\)$/, /\(8 hours\)$/]);
  await expect(page.getByRole('dialog')).not.toContainText(API_WORDS);
  await answer(page, 8);
  await expect(choices(page)).toHaveText([/\(7.5 hours\)$/, /\(8 hours\)$/]);
  await expect(button(page, 'Import')).toBeDisabled();

  await page.getByRole('button', { name: 'Change the answer' }).click();
  await answer(page, 10);
  await answer(page, 9.5);
  await expect(headline(page)).toHaveText('1 row, 1 person, 9.5 hours');
  for (const column of ['Regular hours', 'Overtime hours'])
    await expect(page.getByLabel(`Use ${column} as`)).toHaveValue('duration');
  await button(page, 'Import').click();
  await expectHours(key, 9.5);

  await choose(page, 'tuesday.csv', sheet(5));
  await expect(headline(page)).toHaveText('1 row, 1 person, 9.5 hours');
  await page.getByLabel('Use Overtime hours as').selectOption('Not used');
  await expect(headline(page)).toHaveText('1 row, 1 person, 7.5 hours');
  await page.getByLabel('Use Overtime hours as').selectOption('Time worked');
  await expect(headline(page)).toHaveText('1 row, 1 person, 9.5 hours');
});

test('suggested settings answer no question', async ({ page }) => {
  await open(page, (await createTenant()).key, 'sources');
  await choose(page, 'hours.csv', 'Kto,Date,Hours,Overtime\nAnna Schmidt,2024-03-04,8,2\nBo Li,2024-03-04,7,1\n');
  await expect(choices(page)).toHaveText([/\(18 hours\)$/, /\(15 hours\)$/]);
  await expectAccessible(page);
  await answer(page, 18);
  await expect(page.getByLabel('Use Kto as')).toHaveValue('user_id');
  await expect(page.getByRole('list', { name: 'Some settings are guesses.' })).toContainText('No project');
});

test('clock times wait until the lead chooses a time zone', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'sources');
  await choose(page, 'late.csv', 'Person,Project,Date,Start,End\nada,p,2024-03-04,18:00,22:00\n');
  await expect(choices(page)).toHaveText(['Asia/Shanghai', 'UTC']);
  await expect(page.getByRole('dialog')).not.toContainText(API_WORDS);
  await expect(button(page, 'Import')).toBeDisabled();
  await page.getByLabel('Another time zone').selectOption('Europe/Berlin');
  await expect(page.getByText('Times without an offset are read in Europe/Berlin.')).toBeVisible();
});

test('a file that changes or lacks earlier rows waits until the lead chooses', async ({ page }) => {
  const { key } = await createTenant();
  const rows = (hours, person = 'ada') =>
    hours.map((value, day) => `${person},streets,2024-03-0${day + 4},${value},1\n`).join('');
  await upload(key, 'march.csv', rows([1, 2, 3]) + rows([1, 1, 1], 'bo'));
  await expectHours(key, 9);

  await open(page, key, 'sources');
  for (const [file, changes] of [
    [rows([4, 2, 3]) + rows([1, 1, 1], 'bo'), '1 changed, 0 missing, 0 new, 5 unchanged'],
    [rows([4, 5, 6]) + rows([2, 2, 2], 'bo'), '6 changed, 0 missing, 0 new, 0 unchanged'],
    [rows([1, 2]), '0 changed, 4 missing, 0 new, 2 unchanged'],
  ]) {
    await choose(page, 'fixed.csv', HEADER + file);
    await expect(page.getByText(`earlier rows: ${changes}`)).toBeVisible();
    await expect(choices(page)).toHaveText(['Replace the earlier import', 'Keep both']);
    await expect(page.getByRole('dialog')).not.toContainText(/already imported\./);
    await expect(page.getByRole('dialog')).not.toContainText(API_WORDS);
    await expect(button(page, 'Import')).toBeDisabled();
    await button(page, 'Replace the earlier import').click();
    await expect(button(page, 'Replace')).toBeEnabled();
    // The choice was made for one reading of the file.
    await page.getByLabel('Use Objects as').selectOption('Not used');
    await expect(button(page, 'Import')).toBeDisabled();
    await button(page, 'Cancel').click();
  }
});

test('the table of changes shows what the button will do', async ({ page }) => {
  const { key } = await createTenant();
  const rows = hours => hours.map((value, day) => `ada,streets,2024-03-0${day + 4},${value},0\n`).join('');
  await upload(key, 'march.csv', rows([9.5, 2, 9.5]));
  await expectHours(key, 21);

  await open(page, key, 'sources');
  await choose(page, 'march.csv', HEADER + rows([4, 2]));
  await expectRows(page, 'Differences', [
    { Change: 'Changed', 'Hours before': '9.50', 'Hours in the file': '4.00' },
    { Change: 'Missing', 'Hours before': '9.50' },
  ]);
  await expectAccessible(page);
  await button(page, 'Replace the earlier import').click();
  await expectRows(page, 'Changes', [
    { Change: 'Changed', Hours: '9.50 → 4.00' },
    { Change: 'Missing', Hours: '9.50 → 0.00' },
  ]);
  await page.getByRole('button', { name: 'Change the answer' }).click();
  await button(page, 'Keep both').click();
  await expectRows(page, 'Changes', [
    { Change: 'Added to', Hours: '9.50 → 13.50' },
    { Change: 'Stays', Hours: '9.50' },
  ]);
  await button(page, 'Import').click();
  await expectHours(key, 13.5 + 2 + 9.5);
});

test('columns and formats are remembered for the same headers, but not what belongs to one file', async ({ page }) => {
  const { key } = await createTenant();
  const sheet = 'ID,Kto,Project,Date,Hours\na1,ada,streets,04/03/2024,2\n';
  const formats = {
    time_zone: 'Europe/Berlin',
    date_order: 'dmy',
    duration_unit: 'h',
    decimal_sign: 'comma',
    total_rows: 'keep',
  };
  const columns = { project_id: 'Project', timestamp: 'Date', duration: 'Hours' };
  const remembered = { ...formats, ...columns, user_id: 'Kto', default_count: '3' };
  const ofOneFile = { fill_down: 'user_id', encoding: 'utf-8' };
  let sent;
  page.on('request', request => {
    const { file_name, dry_run, ...settings } = Object.fromEntries(new URL(request.url()).searchParams);
    if (file_name) sent = settings;
  });
  const expectSent = settings => expect.poll(() => sent).toEqual(settings);

  await open(page, key, 'sources');
  await choose(page, 'march.csv', sheet);
  await expect(headline(page)).toHaveText('1 row, 1 person, 2 hours');
  await button(page, 'All settings').click();
  for (const [name, value] of Object.entries({ ...formats, ...ofOneFile }))
    await setting(page, OPTIONS[name]).selectOption(value);
  await setting(page, 'Task for all rows').fill('t1');
  await setting(page, 'Objects in each row').fill('3');
  await page.keyboard.press('Enter');
  // Choosing the detected id column again must not name it, because that changes the rows' keys.
  await expect(page.getByLabel('Use ID as')).toHaveValue('id');
  await page.getByLabel('Use ID as').selectOption('Not used');
  await page.getByLabel('Use ID as').selectOption('Row id');
  await button(page, 'Import').click();
  await expect(page.getByText('Imported 1 row')).toBeVisible();
  await expectSent({ ...remembered, ...ofOneFile, default_task_id: 't1' });

  await choose(page, 'other.csv', sheet.replace('Kto', 'Wer'));
  const suggested = { ...columns, date_order: 'dmy' };
  await expectSent({ ...suggested, user_id: 'Wer' });
  await button(page, 'Cancel').click();
  await choose(page, 'april.csv', sheet.replace('a1,ada,streets,04/03', 'a2,ada,streets,05/04'));
  await expectSent(remembered);
  await button(page, 'Reset').click();
  await expectSent({ ...suggested, user_id: 'Kto' });
});

test('another browser recognizes a file whose columns a lead chose by hand', async ({ page, browser, baseURL }) => {
  const { tenant, key } = await createTenant();
  const sheet = 'Datum,Auftrag,Stunden,Teile\n04.03.2024,lanes,2,30\n05.03.2024,signs,3,40\n06.03.2024,lanes,1,7\n';
  const dialog = page.getByRole('dialog');
  await open(page, key, 'sources');
  await choose(page, 'ada.csv', sheet);
  await expect(dialog).toContainText('Rows without a project go to No project');
  await page.getByLabel('Use Auftrag as').selectOption('Project');
  await expect(dialog).not.toContainText('No project');
  await page.getByLabel('Use Teile as').selectOption('Objects');
  await setting(page, 'Person for all rows').fill('Ada Ng');
  await page.keyboard.press('Enter');
  await expectRows(page, 'Work by person', [{ Person: 'Ada Ng', Objects: '77' }]);
  await button(page, 'Import').click();
  await expectHours(key, 6);

  const other = await (await browser.newContext({ baseURL })).newPage();
  await open(other, await createKey('analyst,producer,team', { tenant }), 'sources');
  await choose(other, 'copy.csv', sheet);
  await expect(other.getByText('The work in this file is already imported.')).toBeVisible();
  await expect(other.getByLabel('Use Auftrag as')).toHaveValue('project_id');
  await expect(other.getByRole('dialog').locator('.banner')).toHaveCount(1);
  await other.context().close();
});

test('an unfinished import no longer asks to be repeated once it has been', async ({ page }) => {
  const { tenant, key } = await createTenant();
  await upload(key, 'march.csv', 'ada,streets,2024-03-04,1,1\n');
  sql(`UPDATE control.imports SET finished_at = NULL WHERE tenant = :'tenant'`, { tenant });
  await open(page, key, 'sources');
  await expectRows(page, 'Imports', [{ State: 'Unfinished' }]);

  await upload(key, 'march.csv', 'ada,streets,2024-03-04,1,1\nada,streets,2024-03-05,1,1\n');
  await page.reload();
  await expectRows(page, 'Imports', [{ State: 'Imported' }, { State: 'Sent again' }]);
  await expect(page.getByText('Import it again')).toHaveCount(0);
});

test('doubtful rows wait until a lead counts them, dismisses them or enters what is right @journey', async ({
  page,
}) => {
  const { key } = await createTenant();
  const dialog = page.getByRole('dialog');
  const rows = [
    ...[4, 5, 6, 7, 8].map(day => `ada,p,2024-03-0${day},1,`),
    'ada,p,2023-03-09,2,',
    'ada & bo,p,2024-03-10,3,',
    ...[11, 12, 13, 14].map(day => `ada,p,2024-03-${day},8,Unpaid leave`),
  ];
  async function settle(name, label) {
    await button(page, name).click();
    await button(dialog, label).click();
    await expect(dialog).toHaveCount(0);
  }
  await open(page, key, 'sources');
  await choose(page, 'march.csv', `Person,Project,Date,Hours,Note\n${rows.join('\n')}`);
  await expect(headline(page)).toHaveText('5 rows, 5 hours will count');
  await expect(page.getByRole('list', { name: "6 rows (37 hours) won't count" }).getByRole('listitem')).toHaveCount(3);
  await button(page, 'Import').click();
  await expect(page.getByText('6 rows were held')).toBeVisible();

  await button(page, 'Enter the date row 7 of march.csv').click();
  await setting(page, 'Day').fill('2024-03-09');
  await setting(page, 'Reason').fill('Wrong year');
  await button(page, 'Save').click();
  await expectHours(key, 7);

  await open(page, key, `timesheet?${MARCH}`);
  await expect(page.getByText('This timesheet may be incomplete')).toBeVisible();
  await button(page, 'Enter the people row 8 of march.csv').click();
  await expect(setting(page, 'Person').last()).toHaveValue('bo');
  await setting(page, 'Hours').first().fill('1');
  await setting(page, 'Hours').last().fill('2');
  await setting(page, 'Reason').fill('Asked both');
  await button(page, 'Save').click();
  await expectRows(page, 'Totals by person', [{ 'Payable hours': '8.00' }, { 'Payable hours': '2.00' }]);

  await settle('Dismiss row 9 of march.csv', 'Dismiss');
  await settle('Count row 10 of march.csv', 'Count');
  await expectHours(key, 18);
  await button(page, 'Count row 11 of march.csv').click();
  await dialog.getByRole('checkbox').check();
  await button(dialog, 'Count').click();
  await expectHours(key, 34);
  await expect(page.getByText('This timesheet is complete')).toBeVisible();
});

test('long annotations keep a timesheet incomplete until they are dismissed', async ({ page }) => {
  const { key } = await createTenant();
  const data = { ...event().data, duration: 31 * 60_000 };
  const events = [1, 2, 3].map(hour => event({ timestamp: `2024-03-04T0${hour}:00:00Z`, data }));
  await api(key, 'POST', 'events/batch', { events });
  await open(page, key, `timesheet?${MARCH}`);
  await expectRows(
    page,
    'Not counted',
    Array(3).fill({ Person: 'ada', Why: expect.stringContaining('the annotation at') }),
  );
  const dismiss = page.getByRole('button', { name: 'Dismiss' }).first();
  await dismiss.click();
  await expect(page.getByRole('dialog')).toContainText('raise the limit and replay');
  await button(page, 'Dismiss').click();
  await expectRows(page, 'Not counted', [{}, {}]);
  await dismiss.click();
  await page.getByRole('dialog').getByRole('checkbox').check();
  await button(page, 'Dismiss').click();
  await expect(page.getByText('This timesheet is complete')).toBeVisible();
});

test('an entry that is saved again after a lost response counts once', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, `timesheet?${MARCH}`);
  await button(page, 'Add entry').click();
  for (const [name, value] of Object.entries({ Person: 'ada', Project: 'p', Hours: '2', Reason: 'Training' }))
    await setting(page, name).fill(value);
  await page.route('**/imports/entries', route => route.fetch().then(() => route.abort()), { times: 1 });
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  expect((await api(key, 'GET', 'imports')).imports).toHaveLength(1);
  await expectHours(key, 2);
});

test('a rejected undo gives its reason, and a pending one is shown until it ends', async ({ page }) => {
  const { key } = await createTenant();
  const { import_id } = await upload(key, 'march.csv', 'ada,streets,2024-03-04,1,1\n');
  const list = await api(key, 'GET', 'imports');
  const [item] = list.imports;
  const detail = 'Retention has dropped these events.';
  // The responses are simulated, because the API waits for 30 seconds before it returns 202.
  await page.route(/\/api\/v1\/imports\?/, route => route.fulfill({ json: list }));
  async function undo(change, response) {
    await page.route(`**/imports/${import_id}`, route => {
      Object.assign(item, change);
      return route.fulfill(response);
    });
    await button(page, 'Undo march.csv').click();
    await button(page, 'Undo').click();
  }

  await open(page, key, 'sources');
  await undo({ undo_error: detail }, { status: 409, json: { code: 'rows_expired', detail } });
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText(detail);
  await button(page, 'Cancel').click();
  await expectRows(page, 'Imports', [{ State: 'Undo rejected', File: expect.stringContaining(detail) }]);

  await undo({ state: 'undoing', undo_error: null }, { status: 202, json: item });
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expectRows(page, 'Imports', [{ State: 'Undoing', Actions: '' }]);
  item.state = 'undone';
  await expectRows(page, 'Imports', [{ State: 'Undone', Actions: '' }]);
});

test('the project number can be entered for Label Studio JSON that lacks one', async ({ page }) => {
  const { key } = await createTenant();
  await open(page, key, 'sources');
  const annotation = { id: 1, task: 1, completed_by: 1, created_at: '2024-03-04T09:00:00Z', lead_time: 60, result: [] };
  await choose(page, 'annotation.json', JSON.stringify(annotation));
  await setting(page, 'Project number').fill('7');
  await page.keyboard.press('Enter');
  await expectRows(page, 'Work by person', [{ Submitted: '1' }]);
});

test('tasks from rows with only a date show no time of day', async ({ page }) => {
  const { key } = await createTenant();
  const rows = 'ada,p,2024-03-04,2,dated,rejected\nada,p,2024-03-05 11:30,2,timed,rejected\n';
  await sendFile(key, `Person,Project,Date,Hours,Task,Status\n${rows}`, { time_zone: 'Asia/Shanghai' });
  await expect.poll(async () => (await api(key, 'GET', 'users/ada/open-tasks')).returned).toBe(2);
  const tasks = [{ Since: '4 Mar 2024' }, { Since: expect.stringMatching(/days ago$/) }];

  await open(page, key, 'person?user=ada');
  await expectRows(page, 'Returned and open tasks', tasks);
  await open(page, key, 'projects?project=p');
  await expectRows(page, 'Tasks', tasks);
  const table = page.getByRole('table', { name: 'Tasks' });
  await table.getByRole('link', { name: 'dated' }).click();
  await expectRows(page, 'Submissions', [{ Submitted: '4 Mar 2024', Reviewed: '4 Mar 2024' }]);
  await expect(page.getByRole('main')).not.toContainText(/\d\d:\d\d| ago/);
  await page.goBack();
  await table.getByRole('link', { name: 'timed' }).click();
  await expectRows(page, 'Submissions', [{ Submitted: '5 Mar 2024, 11:30', Reviewed: '5 Mar 2024, 11:30' }]);
});
