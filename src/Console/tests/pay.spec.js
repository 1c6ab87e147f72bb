import { recording } from './labelStudio.js';
import {
  api,
  button,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  expectRows,
  loaded,
  MARKUP,
  open,
  QUOTED,
  readTable,
  sendFile,
  setting,
  sql,
  test,
} from './support.js';

const OTHERS = Array.from({ length: 13 }, (_, i) => `Person ${i + 1}`);
const SHEET = `Name,Project,Date,Hours\n${['Ada', QUOTED, ...OTHERS].map(name => `${name},streets,2025-11-03,2\n`).join('')}`;

/** One task of a recorded export, moved to November. User 3 submitted and updated it in project 2. */
const EXPORT = JSON.stringify([JSON.parse(recording('02-boxes-and-edits/export.json'))[0]]).replaceAll(
  '2026-12-25',
  '2025-11-28',
);

const headline = page => page.locator('main .banner-title');

async function go(page, name) {
  await page.getByRole('link', { name, exact: true }).first().click();
  await loaded(page);
}

async function showMonth(page, month) {
  await page.goto(`/console/pay?month=${month}`);
  await loaded(page);
}

async function importFile(page, name, text) {
  await page
    .getByLabel('Choose a file')
    .setInputFiles({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(text) });
  await button(page, 'Import').click();
  await expect(page.getByRole('table', { name: 'Imports' })).toContainText(name);
}

async function addRate(page, amount, { person = '', project = '', unit = 'hour' } = {}) {
  await button(page, 'Add rate').click();
  await setting(page, 'Person').fill(person);
  await setting(page, 'Project').fill(project);
  await setting(page, 'From').fill('2025-11-01');
  await setting(page, 'Pay').selectOption(unit);
  await setting(page, 'Amount in EUR').fill(amount);
  await button(page, 'Save').click();
}

test("a team's first month, from one admin key to a late review in December @journey", async ({ page }) => {
  const { key } = await createTenant();
  const dialog = page.getByRole('dialog');
  const stored = async () => (await api(key, 'GET', 'stats/timesheet/summary?from=2025-11-01&to=2025-11-30')).total;

  await open(page, key, 'sources');
  await importFile(page, 'hours.csv', SHEET);
  await importFile(page, 'export.json', EXPORT);
  await expect.poll(async () => (await stored()).payable_hours).toBeGreaterThan(30);
  await expect.poll(stored).toMatchObject({ tasks_submitted: 2 });

  await go(page, 'People');
  await page.getByRole('link', { name: 'Manage people' }).click();
  await go(page, 'label-studio:3');
  await button(page, 'Same person as…').click();
  await setting(page, 'Same person as').selectOption('Ada');
  await button(page, 'Merge').click();
  await page.waitForURL(url => url.searchParams.get('user') === 'Ada');

  await page.getByRole('navigation').getByText('More', { exact: true }).click();
  await go(page, 'Access');
  await button(page, 'Invite people').click();
  await button(page, 'Select all').click();
  await button(page, 'Create links').click();
  const links = await downloadedText(page, button(page, 'Download all as CSV'));
  expect(new Set(links.match(/#pli_\w+/g)).size).toBe(15);
  await button(page, 'Done').click();

  await go(page, 'Pay');
  await go(page, 'Set rates');
  await setting(page, 'Currency code').fill('eur');
  await button(page, 'Save currency').click();
  await addRate(page, '20');
  await addRate(page, '27.5', { person: MARKUP });
  await addRate(page, '0.5', { project: 'label-studio:2', unit: 'accepted_task' });
  await expectRows(page, 'Rates in EUR', [
    { Rate: '20.00 per hour' },
    { Rate: '0.50 per accepted task' },
    { Person: MARKUP },
  ]);
  await expectAccessible(page);

  await showMonth(page, '2025-11');
  await button(page, 'Close month').click();
  await expect(dialog).toContainText('no verdict yet');
  await button(page, 'Close anyway').click();
  await expect(button(page, 'Reopen')).toBeVisible();
  await expect(headline(page)).toHaveText('€615.00 for November 2025');

  const [task] = (await api(key, 'GET', 'projects/label-studio:2/tasks')).tasks;
  const review = {
    event_type: 'task_status',
    timestamp: '2025-12-03T09:00:00Z',
    user_id: 'Person 1',
    project_id: 'label-studio:2',
    data: { type: 'mark_valid', taskId: task.task_id },
  };
  await api(key, 'POST', 'events/batch', { events: [review] });
  await expect.poll(stored).toMatchObject({ tasks_accepted: 1 });
  await page.getByLabel('Month').selectOption('2025-12');
  await button(page, 'Ada').click();
  await expectRows(page, 'Pay by person', [
    { Person: 'Ada', Amount: '0.50' },
    { Person: expect.stringMatching(/^28 Nov: 1 accepted task added\nAdjustment for November 2025/) },
    {},
    {},
    { Person: 'Total', Amount: '0.50' },
  ]);
  await expectAccessible(page);

  // A back-dated rate and a merge show their effect first.
  await go(page, 'Rates');
  await addRate(page, '18', { person: 'Person 2' });
  await expect(dialog.last()).toContainText('-€4.00');
  await expectRows(page, 'New adjustments', [{ 'What changes': 'Rate 20.00 → 18.00 per hour', Amount: '-4.00' }]);
  await button(page, 'Confirm').click();
  await expect(dialog).toHaveCount(0);
  await showMonth(page, '2025-12');
  await expect(page.getByRole('row', { name: 'Overpaid' })).toContainText('Person 2');
  await page.goto(`/console/person?user=${encodeURIComponent(MARKUP)}`);
  await button(page, 'Same person as…').click();
  await setting(page, 'Same person as').selectOption('Ada');
  await expect(dialog).toContainText('-€15.00');

  await page.goto(/Ada.*(http[^,"\s]+)/.exec(links)[1]);
  await button(page, 'Accept invitation').click();
  await go(page, 'Continue');
  await showMonth(page, '2025-11');
  await expect(headline(page)).toHaveText('€40.00 for November 2025');
  await expect
    .poll(() => readTable(page, 'How it adds up'))
    .toContainEqual({ Person: 'streets\n3 Nov · 20.00 per hour', Hours: '2.00', Amount: '40.00' });
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download XLSX').click()]);
  expect(file.suggestedFilename()).toBe('pay-2025-11-Ada.xlsx');

  await open(page, key, 'pay?month=2025-11');
  await button(page, 'Reopen').click();
  await button(page, 'Reopen month').click();
  await expect(headline(page)).toHaveText('€611.50 for November 2025');
});

/** A team in which two people have one name. */
async function createTeam() {
  const { tenant, key } = await createTenant();
  const rows = ['E01,Retail,2019-11-03,8', 'E02,Retail,2019-11-03,6', 'Mei,Retail,2019-11-04,7.5'];
  await sendFile(key, `user,project,date,hours\n${rows.join('\n')}`, { time_zone: 'UTC' });
  await expect.poll(() => payableHours(key)).toBe(21.5);
  for (const id of ['E01', 'E02']) await api(key, 'PUT', 'names', [{ kind: 'user', id, name: '张伟' }]);
  await api(key, 'PUT', 'pay/currency', { currency: 'EUR' });
  return { tenant, key };
}

async function payableHours(key) {
  return (await api(key, 'GET', 'stats/timesheet/summary?from=2019-11-01&to=2019-11-30')).total.payable_hours;
}

const problemOf = field => field.evaluate(input => input.validationMessage);

test('a rate is saved with the number, the project and the person that were meant @journey', async ({ page }) => {
  const { key } = await createTeam();
  await open(page, key, 'rates');
  await button(page, 'Add rate').click();
  const amount = setting(page, 'Amount in EUR');
  for (const [text, problem] of [
    ['1,250', /Enter 1250 for thousands, or 1,2500 for decimals/],
    ['25.000', /can mean two numbers/],
    ['1,250.50', /without thousands separators/],
    ['1 250', /without thousands separators/],
    ['0x10', /Enter a number/],
    ['-1', /Enter 0 or more/],
    ...['0,875', '1.2500', '1250,500', '３８。５', ' 7 '].map(valid => [valid, /^$/]),
  ]) {
    await amount.fill(text);
    await expect.poll(() => problemOf(amount), { message: text }).toMatch(problem);
  }
  await amount.clear();
  await amount.pressSequentially('38,50');
  await setting(page, 'Project').fill('retail');
  await expect(page.getByRole('dialog').getByText('Retail', { exact: true }).first()).toBeVisible();
  await setting(page, 'Person').fill('张伟');
  const choice = setting(page, 'Which one do you mean?');
  expect(await problemOf(choice)).not.toBe('');
  await choice.selectOption({ label: '张伟 (E02)' });
  await expectAccessible(page);
  await button(page, 'Save').click();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  expect((await api(key, 'GET', 'pay/rates')).rates).toMatchObject([
    { user_id: 'E02', project_id: 'Retail', amount: 38.5, has_work: true },
  ]);

  await open(page, key, 'timesheet?from=2019-11-01&to=2019-11-30&user=Mei');
  await button(page, 'Add entry').click();
  await setting(page, 'Person').fill('Mei');
  await setting(page, 'Project').fill('Retail');
  await setting(page, 'Day').fill('2019-11-05');
  await setting(page, 'Hours').pressSequentially('1,5');
  await setting(page, 'Objects').fill('1.000');
  await expect.poll(() => problemOf(setting(page, 'Objects'))).toMatch(/whole number/);
  await setting(page, 'Objects').clear();
  await setting(page, 'Reason').fill('Training');
  await button(page, 'Save').click();
  await expect.poll(() => payableHours(key)).toBe(23);
});

test('Pay and the closing dialog list unpaid hours, rates that match nothing, and a restore @journey', async ({
  page,
}) => {
  const { tenant, key } = await createTeam();
  const setRate = (level, amount, unit) =>
    api(key, 'PUT', `pay/rates?start_date=2019-11-01&${level}`, { amount, unit });
  await setRate('', 20, 'hour');
  await setRate('project_id=retail', 30, 'hour');
  await setRate('user_id=Mei', 0.5, 'accepted_task');
  // A restore concerns all tenants' earlier months, and no other spec has one that is this old.
  sql(`INSERT INTO control.restores VALUES ('2019-12-09 10:00Z', :'closings')`, {
    closings: JSON.stringify([{ tenant, month: '2019-11', total: 260 }]),
  });
  const unpaid = [
    {
      Person: 'Mei',
      Work: '7.5 hours',
      Reason: 'Per accepted task: none counted, so nothing is paid',
    },
  ];

  await open(page, key, 'pay?month=2019-11');
  await expectRows(page, "Work that isn't paid", unpaid);
  await expectRows(page, 'Pay by person', [
    { Person: 'Mei', Hours: '7.50', Amount: '0.00' },
    { Person: '张伟 (E01)', Hours: '8.00', Amount: '160.00' },
    { Person: '张伟 (E02)', Hours: '6.00', Amount: '120.00' },
    { Person: 'Total', Hours: '21.50', Amount: '280.00' },
  ]);
  await expectAccessible(page);
  await button(page, 'Close month').click();
  for (const place of [page.getByRole('main'), page.getByRole('dialog')])
    for (const text of ['30.00 per hour for Everyone, retail', 'had been closed at €260.00', '7.5 hours'])
      await expect(place).toContainText(text);
  await expectAccessible(page);
  await button(page, 'Close anyway').click();
  await expect(button(page, 'Reopen')).toBeVisible();
  await expectRows(page, "Work that isn't paid", unpaid);
});

test('the first closing names the months that it skips, and an entry says that its month is closed @journey', async ({
  page,
}) => {
  const { key } = await createTeam();
  const dialog = page.getByRole('dialog');
  await api(key, 'PUT', 'pay/rates?start_date=2019-11-01', { amount: 20 });
  await open(page, key, `pay?month=${new Date().toISOString().slice(0, 7)}`);
  await expect(button(page, 'Close month')).not.toHaveClass('primary');
  await open(page, key, 'pay?month=2019-12');
  await expect(button(page, 'Close month')).toHaveClass('primary');
  await button(page, 'Close month').click();
  await expect(dialog).toContainText('€430.00 for November 2019');
  await dialog.getByRole('button', { name: /^Close (month|anyway)$/ }).click();
  await expect(button(page, 'Reopen')).toBeVisible();
  await showMonth(page, '2019-11');
  await expect(page.getByRole('main')).toContainText('before the first closed month');

  await open(page, key, 'timesheet?from=2019-11-01&to=2019-11-30');
  await expectRows(page, 'Totals by person', [{ Person: 'Mei' }, { Person: '张伟 (E01)' }, { Person: '张伟 (E02)' }]);
  await expect(page.getByRole('link', { name: 'See the amounts under Pay' })).toBeVisible();
  await button(page, 'Add entry').click();
  await setting(page, 'Day').fill('2019-12-02');
  await expect(dialog).toContainText('December 2019 is closed');
  await setting(page, 'Day').fill('2020-01-02');
  await expect(dialog).not.toContainText('is closed');
});
