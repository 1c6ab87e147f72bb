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
  setting,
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

test("a team's first month, from one admin key to a late review in December", async ({ page }) => {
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
  await expectRows(page, 'Adjustments', [
    { Person: 'Ada', For: 'November 2025', Work: '1 accepted task', Amount: '0.50' },
  ]);
  await expectAccessible(page);

  // A back-dated rate and a merge show their effect first.
  await go(page, 'Rates');
  await addRate(page, '18', { person: 'Person 2' });
  await expect(dialog.last()).toContainText('-€4.00');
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
  await expectRows(page, 'Work', [{ Project: 'streets', Work: '2 h', Rate: '20.00 per hour' }]);
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download XLSX').click()]);
  expect(file.suggestedFilename()).toBe('pay-2025-11-Ada.xlsx');

  await open(page, key, 'pay?month=2025-11');
  await button(page, 'Reopen').click();
  await button(page, 'Reopen month').click();
  await expect(headline(page)).toHaveText('€611.50 for November 2025');
});
