import { mkdir, writeFile } from 'node:fs/promises';
import { recording, startLabelStudio, TOKEN } from './labelStudio.js';
import { event } from './records.js';
import {
  api,
  button,
  createKey,
  createTenant,
  downloadedText,
  dryRun,
  expect,
  expectAccessible,
  expectRows,
  MARKUP,
  open,
  QUOTED,
  readTable,
  setting,
  stat,
  test,
} from './support.js';

const choose = (page, text) =>
  page.locator('[type=file]').setInputFiles({ name: 'hours.csv', mimeType: 'text/csv', buffer: Buffer.from(text) });

test('an admin connects Label Studio, replaces its token and address, and removes it', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const tool = await startLabelStudio(MARKUP);
  const moved = await startLabelStudio(MARKUP);
  const connectors = async () => (await api(key, 'GET', 'connectors')).connectors;
  const table = page.getByRole('table', { name: 'Connectors' });
  try {
    await open(page, key, 'sources');
    await expect(page.getByText('No work has arrived yet.')).toBeVisible();
    await button(page, 'Connect a tool').click();
    await setting(page, 'Address').fill(tool.url);
    await setting(page, 'Token').fill('a.wrong.token');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
    await setting(page, 'Token').fill(TOKEN);
    await button(page, 'Check').click();
    await expect(page.getByRole('dialog')).toContainText(`1: ${MARKUP}, 6 tasks, 2 to do`);
    await expectAccessible(page);
    expect(await connectors()).toEqual([]);

    await button(page, 'Connect').click();
    await expect(table).toContainText('Up to date');
    expect(await readTable(page, 'Connectors')).toMatchObject([{ Projects: '1', Tasks: '6', 'To do': '2' }]);
    expect(await connectors()).toMatchObject([{ name: 'label-studio', counts: { projects: 1, tasks: 6, to_do: 2 } }]);
    await expect(page.getByRole('link', { name: 'See the project' })).toHaveAttribute('href', /project=label-studio/);

    tool.token = 'a.new.token';
    await open(page, await createKey('operator', { tenant }), 'sources');
    await expect(page.getByRole('button', { name: /^(Connect|Edit|Remove) / })).toHaveCount(0);
    await button(page, 'Sync label-studio').click();
    await expect(page.getByText('1 connector needs attention.')).toBeVisible();
    await expect(page.getByRole('alert')).toContainText((await connectors())[0].error.detail);

    await open(page, key, 'sources');
    await expectAccessible(page);
    await button(page, 'Edit label-studio').click();
    await setting(page, 'Token').fill(tool.token);
    await button(page, 'Check').click();
    await button(page, 'Save').click();
    await expect(table).toContainText('Up to date');

    await button(page, 'Edit label-studio').click();
    await setting(page, 'Address').fill(moved.url);
    await setting(page, 'Token').fill(TOKEN);
    await button(page, 'Check').click();
    await expect(page.getByRole('dialog')).toContainText(tool.url);
    await button(page, 'Save').click();
    await expect(page.getByRole('dialog')).toHaveCount(0);
    expect((await connectors())[0].url).toContain(moved.url);

    await button(page, 'Remove label-studio').click();
    await button(page, 'Remove').click();
    await expect(page.getByText('No tool is connected')).toBeVisible();
    expect(await connectors()).toEqual([]);
  } finally {
    tool.close();
    moved.close();
  }
});

test('a team lead corrects how a table is read, and exactly the previewed bytes are imported', async ({
  page,
}, info) => {
  const { key } = await createTenant();
  const text = `Wer;Date;Boxes;Hours\r\nZoë;03/04/2024 00:30;35;0,25\r\n${QUOTED};03/04/2024 12:00;20;2\r\nBo;never;1;1\r\n`;
  // Windows-1252 doesn't survive being decoded as UTF-8 on the way.
  const bytes = Buffer.from(text, 'latin1');
  const path = info.outputPath('week.csv');
  await mkdir(info.outputDir, { recursive: true });
  await writeFile(path, bytes);

  await open(page, key, 'sources');
  await page.getByLabel('Choose a file').setInputFiles(path);
  await page.getByLabel('Encoding').selectOption('windows-1252');
  // The suggestion is preselected, and its guesses are listed until they are changed.
  await expect(page.getByLabel('Use Wer as')).toHaveValue('user_id');
  const guesses = page.getByRole('list', { name: 'Some settings are guesses.' }).getByRole('listitem');
  await expect(guesses).toHaveText([/^Rows without a project/, /^The date 03\/04\/2024 00:30 is read as 2024-04-03/]);
  await page.getByLabel('Use Wer as').selectOption('Not used');
  await expect(page.getByText('Which column is “Person”?')).toBeVisible();
  await expect(button(page, 'Import')).toBeDisabled();
  await page.getByLabel('Use Wer as').selectOption('Person');
  await setting(page, 'Project for all rows').fill(MARKUP);
  await page.keyboard.press('Enter');
  await expect(guesses).toHaveCount(1);
  await expect(setting(page, 'Project for all rows')).toBeFocused();
  await expect(setting(page, 'Date order')).toHaveValue('dmy');
  await setting(page, 'Time zone').selectOption('Europe/Berlin');
  await expect(page.getByRole('table', { name: 'First rows' })).toContainText('2024-04-03 00:30:00 in Europe/Berlin');

  expect(await readTable(page, 'Work by person')).toEqual([
    { Person: MARKUP, Hours: '2.00', Objects: '20' },
    { Person: 'Zoë', Hours: '0.25', Objects: '35' },
  ]);
  await expect(page.getByText('2.25 hours and 55 objects in total')).toBeVisible();
  expect((await readTable(page, 'What counts')).at(-1).Part).toContain('(row 4)');
  expect(await downloadedText(page, button(page, 'Download Work by person as CSV'))).toContain('Zoë,Zoë,0.25,35,0');
  await expectAccessible(page);
  expect((await api(key, 'GET', 'users')).users).toEqual([]);

  await writeFile(path, 'Someone saved another table under this name.');
  await button(page, 'Import').click();
  const settings = {
    user_id: 'Wer',
    default_project_id: MARKUP,
    date_order: 'dmy',
    time_zone: 'Europe/Berlin',
    encoding: 'windows-1252',
  };
  await expect(page.getByText('Imported 2 rows, 2 people, 2.25 hours from week.csv.')).toBeVisible();
  await expect.poll(async () => (await dryRun(key, bytes, settings)).accepted).toBe(0);
  const { already_known } = await dryRun(key, bytes, settings);
  expect((await api(key, 'GET', 'imports')).imports).toMatchObject([
    { file: 'week.csv', totals: { events: already_known } },
  ]);
  expect(
    await api(key, 'GET', `events/stats/${encodeURIComponent('Zoë')}?from=2024-04-02&to=2024-04-02`),
  ).toMatchObject({ annotations_completed: 35 });
});

test("a producer drops a tool's export, which isn't read as a table", async ({ page }) => {
  const { tenant, key } = await createTenant();
  const bytes = recording('02-boxes-and-edits/export.csv');
  const settings = { default_project_id: '2' };
  const { accepted, format, source, reconciliation } = await dryRun(key, bytes, settings);
  expect(source).toBe('label-studio');

  await open(page, await createKey('producer', { tenant }), 'sources?tz=Europe/Berlin');
  await expect(page.getByRole('heading', { level: 2 })).toHaveText(['Import a file', 'Send events']);
  const drop = async content => {
    const dataTransfer = await page.evaluateHandle(
      values => {
        const transfer = new DataTransfer();
        transfer.items.add(new File([new Uint8Array(values)], 'export.csv'));
        return transfer;
      },
      [...content],
    );
    await page.locator('.drop-zone').dispatchEvent('drop', { dataTransfer });
  };
  await drop([]);
  await expect(page.getByRole('dialog').getByRole('alert')).toBeVisible();
  await button(page, 'Cancel').click();
  await drop(bytes);
  await expect(page.getByText('Enter the project number below.')).toBeVisible();
  await expect(button(page, 'Import')).toBeDisabled();
  await setting(page, 'Project number').fill('2');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('dialog').locator('.banner-title')).toContainText('will count');
  await expect(page.getByRole('dialog')).toContainText(`Format: ${format}.`);
  await expect(setting(page, 'Time zone')).toHaveCount(0);
  await button(page, 'Import').click();
  await expect(page.getByText(`Imported ${reconciliation.counted.rows} rows`)).toBeVisible();

  await expect.poll(async () => (await dryRun(key, bytes, settings)).already_known).toBe(accepted);
  await drop(bytes);
  await setting(page, 'Project number').fill('2');
  await page.keyboard.press('Enter');
  // A producer's key learns nothing about stored work.
  await expect(page.getByRole('dialog')).toContainText('so this report describes only the file.');
  await expect(page.getByText('This file has no new work.')).toHaveCount(0);
});

test('a new lead sees no empty tables or event counts, and an import leads to its work', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const headings = page.getByRole('main').getByRole('heading', { level: 2 });
  async function importDay(project, day) {
    await choose(page, `Person,Project,Date,Hours\nada,${project},${day},2\n`);
    await button(page, 'Import').click();
    await expect(page.getByRole('link', { name: project })).toBeVisible();
  }
  await open(page, await createKey('lead', { tenant }), 'sources?period=today&tz=UTC');
  await expect(headings).toHaveText(['Import a file', 'Labels', 'Send events']);
  await expect(page.locator('.code')).toBeHidden();

  await importDay('streets', '2024-03-30');
  await page.getByRole('link', { name: 'See the work' }).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('streets');
  await expect(page).toHaveURL(/from=2024-03-01&to=2024-03-30/);

  await page.goBack();
  await importDay('parks', new Date(Date.now() - 2 * 86_400_000).toISOString().slice(0, 10));
  await expect(page.getByRole('link', { name: 'See the work' })).toHaveAttribute('href', /projects\?tz=UTC$/);
  expect(await api(key, 'GET', 'stats/quality?period=last_7_days')).toMatchObject({ late_share: 1 });
  await page.reload();
  await expect(page.getByText('Events in the last 7 days')).toBeVisible();
  await expect(headings).toHaveText(['Import a file', 'Imports', 'Latest work by project', 'Labels', 'Send events']);
  await expect(page.getByRole('main')).not.toContainText('100%');
});

test.describe('in Chinese on a phone', () => {
  test.use({ locale: 'zh-CN', viewport: { width: 375, height: 740 } });

  test('the preview offers the setting that the API suggests, and nothing scrolls sideways', async ({ page }) => {
    const { key } = await createTenant();
    await open(page, key, 'sources');
    await choose(page, '姓名,日期,工时,标注数量,备注\n张伟,2024-03-04,7.5,40,month\n李娜,某天,2,5,\n');
    await expect(setting(page, '所有行的项目')).toHaveValue('No project');
    await setting(page, '所有行的项目').fill('街景');
    await expect(setting(page, '月份')).toHaveCount(0);
    await page.keyboard.press('Enter');
    await expectRows(page, '计入明细', [
      { 工时: '9.50' },
      { 工时: '7.50' },
      { 部分: expect.stringContaining('第 3 行') },
    ]);
    const overflows = elements => elements.some(element => element.scrollWidth > element.clientWidth);
    expect(await page.locator('dialog, .table-scroll').evaluateAll(overflows)).toBe(false);
    await button(page, '导入').click();
    await expect(page.getByText('已从 hours.csv 导入 1 行、1 人、7.5 小时。')).toBeVisible();
  });
});

test('a reader sees what arrived, and what was rejected or not understood', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const example = event({ event_id: undefined });
  const unknown = { ...example, project_id: MARKUP, data: { ...example.data, type: 'doodle' } };
  const events = [example, unknown, { ...example, user_id: undefined }];
  // A failed preview is not a problem of a sender.
  expect((await dryRun(key, 'a,b\n1,2')).code).toBe('missing_column');
  await api(key, 'POST', 'events/batch', { events, metadata: { dropped: 7 } });
  await expect
    .poll(() => api(key, 'GET', 'stats/quality?period=last_7_days'))
    .toMatchObject({ received: 2, client_dropped: 7, rejected: { missing_field: 1 } });

  await open(page, await createKey('reader', { tenant }), 'sources');
  await expect(page.getByRole('heading', { name: /Connectors|Import/ })).toHaveCount(0);
  await page.getByText('Events in the last 7 days').click();
  await expect(stat(page, 'Stored')).toHaveText('2');
  expect(await readTable(page, 'Problems')).toEqual([
    { Problem: 'Event rejected', Cause: 'Missing field', Count: '1' },
    { Problem: 'Event dropped', Cause: "Its sender couldn't deliver it", Count: '7' },
    { Problem: 'Unknown word', Cause: `“doodle” as data.type in ${MARKUP}`, Count: '1' },
  ]);
  expect((await readTable(page, 'Latest work by project')).map(row => row.Project).sort()).toEqual([MARKUP, 'streets']);
  await expectAccessible(page);
});
