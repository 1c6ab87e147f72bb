import { createHash } from 'node:crypto';
import { coveredDays } from '../src/analyses/form/coveredDays.ts';
import { readColumns, readLabels } from '../src/analyses/form/pasted.ts';
import { learnWorkingDays } from '../src/analyses/trend/workingDays.ts';
import { bridgeDaysOff } from '../src/ui/chartGaps.ts';
import {
  api,
  box,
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
  storeEvents,
  test,
} from './support.js';

const NOW = Date.now();
const daysAgo = days => new Date(NOW - days * 86_400_000).toISOString().slice(0, 10);
const shown = days =>
  new Date(daysAgo(days)).toLocaleDateString('en-GB', {
    day: 'numeric',
    month: 'short',
    year: daysAgo(days).slice(0, 4) === daysAgo(0).slice(0, 4) ? undefined : 'numeric',
    timeZone: 'UTC',
  });
const result = page => page.getByRole('region', { name: 'Result', exact: true });

let lead;

// Ada works 8 hours on five days of each week, and had one short day.
test.beforeAll(async () => {
  lead = await createKey('lead', { tenant: (await createTenant()).tenant });
  const days = Array.from({ length: 28 }, (_, i) => i + 1).filter(day => day % 7 < 5);
  const rows = days.map(day => `ada,streets,${daysAgo(day)},${{ 9: 2, 15: 8.5 }[day] ?? 8},16`);
  const sheet = ['Person,Project,Date,Hours,Objects', ...rows].join('\n');
  expect((await sendFile(lead, sheet)).ok).toBe(true);
  const totals = () => api(lead, 'GET', 'events/stats/ada?days=40').catch(() => ({}));
  // Active time includes the 10-second slot in which each day ends.
  await expect.poll(totals).toMatchObject({ annotations_completed: 320, active_time_s: 154.5 * 3600 + 200 });
});

async function run(page, algorithm, data, text) {
  await setting(page, 'Algorithm').selectOption(algorithm);
  if (data) await setting(page, 'Data').selectOption(data);
  if (text) await page.locator('textarea[name=text]').fill(text);
  await button(page, 'Run analysis').click();
}

test('a lead finds unusual days on a chart, and adds a forecast that skips days off @journey', async ({ page }) => {
  const holiday = { from: daysAgo(-3), to: daysAgo(-3) };
  await api(lead, 'PUT', 'team/calendar', { time_zone: 'UTC', working_weekdays: null, special_days: [holiday] });
  await page.clock.setFixedTime(NOW);
  await open(page, lead, 'person?user=ada');
  const chart = page.getByRole('img', { name: /^Hours by day/ }).locator('..');
  await button(chart, 'Find unusual days').click();
  await expect(chart).toContainText(`1 unusual day: ${shown(9)} (low, 2.00 h).`);
  await button(chart, 'Add forecast').click();
  await expect(chart).toContainText(`Expect about 8.01 h on each working day from ${shown(-4)} to ${shown(-14)}.`);
  await expect(chart.locator('.u-legend')).toContainText(/Unusual day.*Forecast.*Likely range/);
  await button(chart, 'Hide forecast').click();
  await expect(chart).not.toContainText('Likely range');

  // The last of these four days is now today, which is unfinished.
  await page.clock.setFixedTime(NOW - 86_400_000);
  await open(page, lead, `person?user=ada&from=${daysAgo(4)}&to=${daysAgo(1)}`);
  await button(chart, 'Add forecast').click();
  await expect(chart).toContainText('This needs 7 working days before today, and the chart has 3.');

  const { tenant } = await api(lead, 'GET', 'me');
  await open(page, await createKey('reader', { tenant }), 'person?user=ada');
  await expect(chart).toBeVisible();
  await expect(chart.getByRole('button')).toHaveCount(0);
});

test('results over stored events have dates, and the browser remembers the jobs', async ({ page }) => {
  await open(page, lead, 'analyses');
  await expect(setting(page, 'Project')).toHaveValue('streets');
  await setting(page, 'Days to look back').fill('30');
  await run(page, 'anomalies');
  await expect(result(page)).toContainText(`1 unusual value: ${shown(9)}.`);
  await expectRows(page, 'Unusual values', [{ Date: shown(9), Value: '7.989' }]);
  await expect(result(page).locator('.u-legend')).toContainText(/Objects per hour.*Unusual values/);
  const { metadata } = await api(lead, 'GET', `task/${new URL(page.url()).searchParams.get('job')}`);
  expect(metadata).toMatchObject({ index_dates: [daysAgo(9)], index_rows: [`${daysAgo(9)}T00:00:00Z`] });
  const values = [9, 6].map(day => metadata.values[metadata.dates.indexOf(daysAgo(day))]);
  expect(values).toEqual([expect.closeTo(7.989, 3), null]);
  await expectAccessible(page);

  await setting(page, 'Algorithm').selectOption('rolling');
  await setting(page, 'window').fill('19');
  await button(page, 'Run analysis').click();
  await expectRows(page, 'Value', [{ Date: shown(2) }, { Date: shown(1) }]);

  const storageKey = await page.evaluate(() => {
    const key = Object.keys(localStorage).find(name => name.startsWith('pipeline.jobs'));
    const jobs = JSON.parse(localStorage[key]);
    const expired = Array.from({ length: 60 }, (_, i) => ({ ...jobs[0], id: `expired-${i}`, algorithm: `old_${i}` }));
    localStorage[key] = JSON.stringify([null, { id: 7 }, ...jobs, ...expired]);
    return key;
  });
  await page.reload();
  await page.getByRole('link', { name: 'Unusual values' }).click();
  await expect(result(page)).toContainText('1 unusual value');
  await page.getByRole('link', { name: 'Old 0' }).click();
  await expect(page.getByText('This analysis is no longer stored.')).toBeVisible();
  await expect(page.getByRole('link', { name: 'Old 0' })).toHaveCount(0);
  await expect(page.getByText('Showing 10 of 50')).toBeVisible();

  await page.evaluate(key => localStorage.setItem(key, '{'), storageKey);
  await run(page, 'median');
  await expectRows(page, 'Your analyses', [{ Algorithm: 'Median', Project: 'streets' }]);
});

test('the form says which days it covers, and days before the project are not zeros', async ({ page }) => {
  await page.clock.setFixedTime(NOW);
  await open(page, lead, 'analyses');
  await expect(setting(page, 'Project')).toHaveValue('streets');
  await setting(page, 'Metric').selectOption('annotations_completed');
  await expect(page.getByText(`Covers ${shown(60)} to ${shown(1)}. Today isn't over`)).toBeVisible();
  await run(page, 'median');
  await expect(result(page).getByRole('status')).toHaveText('16');
  await expect(result(page)).toContainText(`${shown(28)} – ${shown(1)}`);
});

test('the covered days are whole buckets', () => {
  expect(coveredDays('2026-03-04', 7, 'day')).toEqual(['2026-02-25', '2026-03-03']);
  expect(coveredDays('2026-03-04', 8, 'week')).toEqual(['2026-02-16', '2026-03-01']);
  expect(coveredDays('2026-03-04', 30, 'month')).toEqual(['2026-01-01', '2026-02-28']);
  expect(coveredDays('2026-03-04', 1, 'hour')).toEqual(['2026-03-03', '2026-03-04']);
  expect(coveredDays('2026-03-04', 1)).toEqual(['2026-03-03', '2026-03-04']);
});

test('a custom event is analyzed from the form, and from its chart with its filters', async ({ page }) => {
  const { key } = await createTenant();
  const events = [10, 20, 90].map((ms, i) => ({
    event_type: 'custom',
    timestamp: `${daysAgo(i + 1)}T09:00:00Z`,
    user_id: 'ada',
    project_id: 'lidar',
    data: { name: 'load', ms },
  }));
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/events')).events[0]?.count).toBe(3);

  await open(page, key, 'analyses');
  await expect(setting(page, 'Event')).toHaveValue('load');
  await setting(page, 'Statistic').selectOption('max');
  await expect(setting(page, 'Field')).toHaveValue('data.ms');
  await run(page, 'median');
  await expect(result(page).getByRole('status')).toHaveText('20');
  await expectAccessible(page);

  const filter = JSON.stringify([['data.ms', '>=', '20']]);
  await open(page, key, `events?${new URLSearchParams({ name: 'load', field: 'data.ms', statistic: 'max', filter })}`);
  await page.getByRole('link', { name: 'Analyze', exact: true }).click();
  await run(page, 'mean');
  await expect(result(page).getByRole('status')).toHaveText('55');
  await expect(result(page)).toContainText('Mean · max · data.ms · load · data.ms>=20 · ');
});

test('work events are analyzed from their chart, and can be chosen beside a name', async ({ page }) => {
  const { key } = await createTenant();
  const timestamp = `${daysAgo(1)}T09:00:00Z`;
  await storeEvents(key, [
    box({ duration: 700 }, { timestamp }),
    { event_type: 'custom', timestamp, data: { name: 'annotation', ms: 3 } },
  ]);

  await open(page, key, 'events?type=annotation&field=data.duration&statistic=max');
  await page.getByRole('link', { name: 'Analyze', exact: true }).click();
  await run(page, 'max');
  await expect(result(page).getByRole('status')).toHaveText('700');
  await expect(result(page)).toContainText('data.duration · Annotations · ');

  await setting(page, 'Event').selectOption({ label: 'annotation' });
  await expect(setting(page, 'Field')).toHaveValue('data.ms');
  await run(page, 'max');
  await expect(result(page).getByRole('status')).toHaveText('3');
});

test('a long analysis runs as a job without RabbitMQ', async ({ page }) => {
  await open(page, lead, 'analyses');
  await expect(setting(page, 'Project')).toHaveValue('streets');
  await setting(page, 'Days to look back').fill('30');
  await run(page, 'arima');
  await expect(page.getByRole('table', { name: /^Forecast/ })).toContainText(shown(-5));
});

test('a threshold marks days on the chart, and an incomplete result has a warning', async ({ page }) => {
  await open(page, lead, 'analyses');
  await expect(setting(page, 'Project')).toHaveValue('streets');
  await setting(page, 'Algorithm').selectOption('threshold');
  await setting(page, 'min').fill('1');
  await setting(page, 'max').fill('5');
  await button(page, 'Run analysis').click();
  await expectRows(page, 'Unusual values', [{ Date: shown(9), Value: '7.989' }]);
  await expect(result(page).locator('.u-legend')).toContainText(/Unusual values.*Lower limit.*Upper limit/);
  const warning = page.getByText('before all its events were stored');
  await expect(warning).toHaveCount(0);

  await page.route('**/api/v1/task/*', async route => {
    const job = await (await route.fetch()).json();
    await route.fulfill({ json: { ...job, metadata: { ...job.metadata, is_complete: false } } });
  });
  await page.reload();
  await expect(warning).toBeVisible();
});

test('unusual durations are shown with their times', async ({ page }) => {
  await open(page, lead, 'analyses');
  await setting(page, 'Algorithm').selectOption('anomalies');
  await setting(page, 'Metric').selectOption('durations');
  await button(page, 'Run analysis').click();
  await expect(page.getByRole('table', { name: 'Unusual values' })).toContainText(shown(9));
});

test("the form offers every algorithm's inputs and parameters, and runs pasted data", async ({ page }) => {
  const inputs = { values: 'numbers', columns: 'numbers', texts: 'texts', labels: 'labels' };
  await open(page, lead, 'analyses');
  for (const { name, reads, parameters } of (await api(lead, 'GET', 'algorithms')).algorithms) {
    await setting(page, 'Algorithm').selectOption(name);
    const offered = await page.locator('main form').evaluate(form => ({
      parameters: [...form.querySelectorAll('[name^="parameters."]')].map(field => field.name.split('.')[1]).sort(),
      options: [...form.querySelectorAll('option')].map(option => option.value),
    }));
    expect(offered, name).toEqual({
      parameters: Object.keys(parameters.properties).sort(),
      options: expect.arrayContaining(reads.map(kind => inputs[kind])),
    });
  }

  await run(page, 'linear_regression', 'numbers', 'Day\tHours\tObjects\nMon\t1\t1,100\nTue\t2\t2,100\nWed\t4\t4,100\n');
  await expectRows(page, 'Coefficients', [{ Estimate: '100' }, { Name: 'Hours', Estimate: '1,000' }]);
  await run(page, 'majority_vote', 'labels', `task,person,label\n1,ada,${QUOTED}`);
  await expectRows(page, 'Consensus and Shares', [{ Task: '1', Consensus: MARKUP }]);
  await run(page, 'std', 'json', '{');
  await expect(page.getByRole('alert')).toContainText("isn't valid JSON");
  await run(page, 'std', 'json', '{"values":[]}');
  await expect(page.getByRole('alert')).toContainText("There isn't enough data");
});

test('the form groups the algorithms by purpose, and shows no ids or citations', async ({ page }) => {
  await open(page, lead, 'analyses');
  const first = setting(page, 'Algorithm').locator('optgroup').first();
  await expect(first.locator('option')).toHaveText(['Unusual values', 'Values outside limits', 'Anomaly scores']);
  const metrics = setting(page, 'Metric');
  await expect(metrics.locator('[value=fps_p5]')).toHaveText('Frame rate, slowest 5%');
  const names = await metrics.locator('option').allTextContents();
  expect(names.filter(name => !/^[A-Z][^_]+$/.test(name))).toEqual([]);
  expect(new Set(names).size).toBe(names.length);
  await expect(page.locator('main form')).not.toContainText(/zscore|1993/, { useInnerText: true });
});

test('a daily line continues across days off, but not across longer gaps or missing hours', () => {
  const times = (hours, count) =>
    Array.from({ length: count }, (_, i) => new Date(i * hours * 3_600_000).toISOString());
  const weekend = [null, 1, null, null, 0, null];
  expect(bridgeDaysOff(weekend, times(24, 6))).toStrictEqual([null, 1, undefined, undefined, 0, null]);
  for (const hours of [1, 7 * 24]) expect(bridgeDaysOff(weekend, times(hours, 6))).toStrictEqual(weekend);
  const vacation = [1, null, null, null, null, null, 2];
  expect(bridgeDaysOff(vacation, times(24, 7))).toStrictEqual(vacation);
});

test('pasted numbers are read as a spreadsheet shows them', () => {
  for (const [text, columns] of [
    ['1, 2,3', { c1: [1, 2, 3] }],
    ['1 -2.5  3e2', { c1: [1, -2.5, 300] }],
    ['１，２，３', { c1: [1, 2, 3] }],
    ['100，200， 300', { c1: [100, 200, 300] }],
    ['Hours\t7\t8', { Hours: [7, 8] }],
    ['Hours worked\r\n8\r\n\r\n#N/A\r\n7\r\n', { 'Hours worked': [8, null, null, 7] }],
    ['1,200\n3,400.5', { c1: [1200, 3400.5] }],
    ['8\n7,5\n1,250', { c1: [8, 7.5, 1.25] }],
    ['50%\n¥1,000', { c1: [0.5, 1000] }],
    ['2026-03-02\t4\n2026-03-03\t', { c1: [4, null] }],
    ['x,x\n"1,200",2', { x: [1200], 'x (2)': [2] }],
    ['a;b\n1,5;2', { a: [1.5], b: [2] }],
    ['a;b\r7,5;1.200', { a: [7.5], b: [1200] }],
    ['Hours\n7,5\n8,25', { Hours: [7.5, 8.25] }],
    ['Name,Total\nAda,3\n\nBo,4\nTotal,7\n,', { Total: [3, 4] }],
    ['Ada\t8\nTotal Energy\t7\nTotal hours\t15\n汇总\t15\nAverage\t7.5', { c1: [8, 7] }],
    ['Ada;8\nSummer;7\nSumme;15\nTotal général :;15\nИТОГО;15\n合計;15\nTổng cộng;15', { c1: [8, 7] }],
    ['x;Ada;8\n;Ada 汇总;8\nx;Bo;4\n;Weekly total hours;12\n本月累计;;12\nSubtotale;;12\nSumma;;12', { c1: [8, 4] }],
    ['Note,"Hours\r\nworked"\n"late;\tsaid ""sorry""\n3",8\n"",4', { 'Hours worked': [8, 4] }],
    ['Ada\t8\n"\t7\n"\t6', { c1: [8, 7, 6] }],
    ['```csv\nAda,8\nBo,4\n```', { c1: [8, 4] }],
    ['Note,Hours\nlate; sorry,8\na\tb,4', { Hours: [8, 4] }],
    ['Ada;7,5\nBo;8,25', { c1: [7.5, 8.25] }],
    ['March report\t\n\t\nName\tHours\nAda\t\nBo\t4', { Hours: [null, 4] }],
    ['Ada\t\nBo\t4', { c1: [null, 4] }],
    ['Ada\t7,5 €\nBo\t1.250 €', { c1: [7.5, 1250] }],
    ['Ada\tGood\t8\nBo\tAverage\t7\nCy\tInvoice total\t6', { c1: [8, 7, 6] }],
    ['Report 2026\nName,Hours\nAda,8\nBo,4', { Hours: [8, 4] }],
  ])
    expect(Object.fromEntries(readColumns(text)), text).toEqual(columns);
  expect(() => readColumns('1\n8 hours\n3')).toThrow("isn't a number");
  expect(() => readColumns('7,5\n8,25')).toThrow('one number or two');
  for (const text of ['1,200, 1,300', '1,200， 1,300', '1,200，1,300', '1,200 1,300 950'])
    expect(() => readColumns(text), text).toThrow('numbers or thousands');
  expect(() => readColumns('\tHours\nAda\tsick\nBo\t4')).toThrow("isn't a number");
  expect(() => readColumns(' \n')).toThrow('No numbers');
  expect(() => readLabels('1,ada')).toThrow('three cells');
});

test('any pasted text gives finite columns of equal length, or an error message', () => {
  const parts = [...'019,.;"\t\n\n -%x', '000', 'e999'];
  const seed = process.env.PIPELINE_TEST_SEED ?? '1';
  for (let i = 0; i < 300; i++) {
    const bytes = createHash('sha256').update(`${seed} ${i}`).digest();
    const text = Array.from(bytes.subarray(0, i % 20), byte => parts[byte % parts.length]).join('');
    let isValid;
    try {
      const columns = readColumns(text).map(([, values]) => values);
      isValid = columns.every(
        values => values.length === columns[0].length && values.every(n => Number.isFinite(n ?? 0)),
      );
    } catch (error) {
      isValid = /isn't a number|No numbers|one number or two|numbers or thousands/.test(error.message);
    }
    expect(isValid, JSON.stringify(text)).toBe(true);
  }
});

test('a regular half day and an occasional extra day are not full working days', () => {
  const days = Array.from({ length: 28 }, (_, i) => ({ date: daysAgo(28 - i), value: i % 7 === 5 ? 3 : 8 }));
  const worked = days.filter((_, i) => i % 7 < 6 || i === 6);
  const week = days.slice(0, 7).map(day => day.date);
  expect(week.filter(learnWorkingDays(worked, true))).toEqual(week.slice(0, 5));
});
