import { execSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  api,
  box,
  button,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  expectRows,
  loaded,
  MARKUP,
  number,
  open,
  readTable,
  setting,
  storeEvents,
  test,
} from './support.js';

const TABLE = 'Whole period';
const DAY_MS = 86_400_000;

const link = (page, name) => page.getByRole('main').getByRole('link', { name, exact: true });
const day = daysAgo => new Date(Date.now() - daysAgo * DAY_MS).toISOString().slice(0, 10);

/** Runs `script` in a web page that has a `tracker`, and waits until its events are stored. */
async function track(page, { tenant, key }, script, argument) {
  await page.route('**/editor', route =>
    route.fulfill({ contentType: 'text/html', body: '<script src="tracker.js"></script>' }),
  );
  await page.goto('/editor');
  const apiKey = await createKey('producer', { tenant });
  const tracker = await page.evaluateHandle(
    options => PipelineTracker.EfficiencyTracker.getInstance({ apiUrl: location.origin, ...options }),
    { apiKey, userId: '__proto__', projectId: 'lidar', tool: 'editor' },
  );
  await tracker.evaluate(script, argument);
  await tracker.evaluate(own => own.flush());
  await expect
    .poll(async () => (await api(key, 'GET', 'stats/events?days=30')).events.reduce((sum, e) => sum + e.count, 0))
    .toBe(argument.length);
}

function p95(frames) {
  const sorted = frames.map(frame => frame.points).sort((a, b) => a - b);
  const rank = 0.95 * (sorted.length - 1);
  const [low, high] = [sorted[Math.floor(rank)], sorted[Math.ceil(rank)]];
  return number(low + (high - low) * (rank % 1));
}

/** The legend's values while the pointer is at a share of the chart's width. */
async function readChart(page, share) {
  const plot = page.locator('.u-over');
  await plot.hover({ position: { x: 2 + share * ((await plot.boundingBox()).width - 4), y: 50 } });
  const rows = await page
    .locator('.u-series')
    .evaluateAll(all => all.map(row => [...row.cells].map(cell => cell.textContent)));
  return Object.fromEntries(rows.slice(1));
}

test('one line in a web page gives the p95 per day and sensor @journey', async ({ page }) => {
  const team = await createTenant();
  await open(page, team.key, '');
  await link(page, 'Send a first event').click();
  await expect(page.getByText('tracker.trackCustom(')).toBeVisible();

  const days = [day(3), day(2), day(1)];
  const frames = Array.from({ length: 48 }, (_, i) => ({
    date: days[i % 3],
    sensor: i % 4 ? 'front' : 'rear',
    points: 1000 + ((i * 7919) % 997) * 100,
  }));
  const unmeasured = [undefined, undefined, 'many'].map(points => ({ date: days[0], sensor: 'front', points }));
  await track(
    page,
    team,
    (tracker, all) => {
      const { now } = Date;
      for (const { date, points, sensor } of all) {
        Date.now = () => Date.parse(`${date}T12:00Z`);
        tracker.trackCustom('lidar_frame_loaded', { points, sensor });
      }
      Date.now = now;
    },
    [...frames, ...unmeasured],
  );

  await open(page, team.key, `events?from=${days[0]}&to=${days[2]}`);
  await expectRows(page, 'All events', [{ Name: 'lidar_frame_loaded', Count: '51' }]);
  await page.getByLabel('Project', { exact: true }).selectOption('lidar');
  await setting(page, 'Field').selectOption('data.points');
  await setting(page, 'Statistic').selectOption('p95');
  await setting(page, 'Group by').selectOption('data.sensor');
  await page.reload();

  const [front, rear] = ['front', 'rear'].map(sensor => frames.filter(frame => frame.sensor === sensor));
  for (const [i, date] of days.entries()) {
    const ofDay = all => p95(all.filter(frame => frame.date === date));
    await expect.poll(() => readChart(page, i / 2)).toEqual({ front: ofDay(front), rear: ofDay(rear) });
  }
  await expectRows(page, TABLE, [
    { 'data.sensor': 'front', Count: '39', p95: p95(front), Missing: '2', 'Not a number': '1' },
    { 'data.sensor': 'rear', Count: '12', p95: p95(rear), Missing: '0', 'Not a number': '0' },
  ]);
  await expectAccessible(page);

  await link(page, 'rear').click();
  await expectRows(page, TABLE, [{ Count: '12' }]);
  const lines = (await downloadedText(page, button(page, 'CSV'))).trim().split('\n').slice(1);
  expect(lines).toEqual(days.map(date => expect.stringMatching(`^${date}.*,rear,false,4,`)));
  expect(await downloadedText(page, button(page, 'XLSX'))).toMatch(/^PK/);
});

test("users' names, fields and values stay text, and can be grouped and filtered", async ({ page }) => {
  const team = await createTenant();
  const field = 'a,b=\\';
  const events = Array.from({ length: 103 }, (_, frame) => ['frame', { frame }]);
  for (const [value, note] of [
    [MARKUP, ''],
    [MARKUP, 'x'],
    ['__proto__', ''],
  ])
    events.push([MARKUP, { [field]: value, note }]);
  await track(page, team, (tracker, all) => all.map(event => tracker.trackCustom(...event)), events);

  await open(page, team.key, 'events?group=data.frame&filter=null&bucket=__proto__');
  await button(page, 'Show more').click();
  await expect.poll(async () => (await readTable(page, TABLE))[100]).toEqual({ 'data.frame': '(other)', Count: '3' });

  await link(page, MARKUP).click();
  await setting(page, 'Group by').selectOption(`data.${field}`);
  await setting(page, 'Then by').selectOption('data.note');
  await setting(page, 'Then by').nth(1).selectOption('Person');
  await expect(page.locator('.u-legend')).toContainText(`${MARKUP} · x · __proto__`);
  for (const name of [MARKUP, '“”', '__proto__']) {
    await page.getByRole('table', { name: TABLE }).getByRole('link', { name }).first().click();
    await loaded(page);
  }
  await page.reload();
  await expectRows(page, TABLE, [{ [`data.${field}`]: MARKUP, Person: '__proto__', Count: '1' }]);
  await page.getByRole('link', { name: 'Remove data.note' }).click();
  await expectRows(page, TABLE, [{ 'data.note': '“”' }, { 'data.note': 'x' }]);
});

test('a filter, a share and a click on a point lead to the events behind it @journey', async ({ page }) => {
  const team = await createTenant();
  const loads = Array.from({ length: 24 }, (_, i) => ({
    time: `${day(1)}T12:0${i % 2}:${10 + i}Z`,
    ms: 100 * i,
    failed: i % 8 === 7,
    browser: { name: i < 20 ? MARKUP : "it's" },
  }));
  await track(
    page,
    team,
    (tracker, all) => {
      const { now } = Date;
      for (const { time, ...fields } of all) {
        Date.now = () => Date.parse(time);
        tracker.trackCustom('load', fields);
      }
      Date.now = now;
    },
    loads,
  );
  const dialog = page.getByRole('dialog').last();
  async function apply(key, operator, value) {
    await dialog.getByRole('combobox').first().selectOption(key);
    await dialog.getByRole('combobox').last().selectOption(operator);
    await dialog.getByRole('textbox', { name: 'Value' }).fill(value);
    await expectAccessible(page);
    await button(dialog, 'Apply').click();
  }

  await open(page, team.key, `events?from=${day(1)}&to=${day(1)}&tz=UTC&bucket=minute&statistic=distinct_count`);
  await setting(page, 'Values of').selectOption('data.browser.name');
  await expectRows(page, TABLE, [{ Count: '24', 'Different values': '2' }]);
  await button(page, 'Add a filter').click();
  await apply('data.ms', '>=', '400');
  await button(page, 'Add a filter').click();
  await apply('data.browser.name', '!=', "it's");
  await setting(page, 'Statistic').selectOption('share');
  await apply('data.failed', '=', 'true');
  await page.reload();
  await expectRows(page, TABLE, [{ Count: '16', Share: '12.5%' }]);

  await button(page, 'Copy as').click();
  const command = await dialog.locator('pre').textContent();
  const env = { ...process.env, PIPELINE_API_KEY: team.key, no_proxy: '*' };
  const { rows } = JSON.parse(execSync(command, { env }));
  expect(rows.map(row => row.share)).toEqual([0, 0.25]);
  await button(dialog, 'Close').click();

  await setting(page, 'Interval').selectOption('Daily');
  await expect(page.locator('.u-legend')).toBeVisible();
  await expect.poll(() => readChart(page, 0.5)).toEqual({ Share: '12.5%' });
  await page.locator('.u-over').click();
  await expect(dialog.getByRole('row')).toHaveText([/Time/, /ms 1500/, /ms 700/]);
  await expect(dialog).toContainText(`browser.name ${MARKUP}`);
  await expectAccessible(page);
  expect((await downloadedText(page, dialog.getByRole('button', { name: /as CSV/ }))).trim().split('\n')).toHaveLength(
    3,
  );
});

test('a click selects exactly its group, and a filter can ask for a value or for any text', async ({ page }) => {
  const team = await createTenant();
  const texts = ['True', 'TRUE', 'null', 'None', '=x', '"a"', '\\a', '1.10'];
  const events = [true, 1.1, ...texts, null, undefined].map(value => ({ 'v ': value }));
  await track(page, team, (tracker, all) => all.map(fields => tracker.trackCustom('load', fields)), events);
  const dialog = page.getByRole('dialog');
  const date = (await api(team.key, 'GET', 'stats/events/rows?name=load')).rows[0].timestamp.slice(0, 10);
  const address = `events?name=load&from=${date}&to=${date}&group=data.v%20`;
  const groups = async () => (await readTable(page, TABLE)).map(row => Object.values(row).join(' ')).sort();
  async function expectFiltered(act, expected) {
    await act();
    await expect.poll(groups).toEqual(expected);
    await page.getByRole('link', { name: /^Remove/ }).click();
    await expect.poll(groups).toHaveLength(11);
  }
  const add = (comparison, value) => async () => {
    await button(page, 'Add a filter').click();
    await dialog.getByRole('combobox').last().selectOption(comparison);
    if (value) await dialog.getByRole('textbox', { name: 'Value' }).fill(value);
    await expectAccessible(page);
    await button(dialog, 'Apply').click();
  };

  await open(page, team.key, address);
  for (const text of texts) await expectFiltered(() => link(page, text).click(), [`${text} 1`]);
  await expectFiltered(() => link(page, '(none)').click(), ['(none) 2']);
  await expectFiltered(add('has no value'), ['(none) 2']);
  await expectFiltered(add('has a value'), ['true', '1.1', ...texts].map(text => `${text} 1`).sort());
  await expectFiltered(add('=', 'True '), ['True 1', 'true 1']);
  await expectFiltered(add('=', '"a"'), ['"a" 1']);

  await link(page, '=x').click();
  await expect.poll(groups).toEqual(['=x 1']);
  await button(page, 'Copy as').click();
  const env = { ...process.env, PIPELINE_API_KEY: team.key, no_proxy: '*' };
  const { rows } = JSON.parse(execSync(await dialog.locator('pre').textContent(), { env }));
  expect(rows.map(row => row.group)).toEqual([{ 'data.v ': '=x' }]);

  // The group (none) has the most events, so its point is the highest.
  await open(page, team.key, `${address}&bucket=day`);
  await expect(page.locator('.u-legend')).toBeVisible();
  const { width } = await page.locator('.u-over').boundingBox();
  await page.locator('.u-over').click({ position: { x: width / 2, y: 2 } });
  await expect(dialog).toContainText('has no value');
  await expect(dialog.getByRole('row')).toHaveCount(3);
});

test('the page names a field that no event has, and says who may list events', async ({ page }) => {
  const team = await createTenant();
  await track(page, team, (tracker, [fields]) => tracker.trackCustom('load', fields), [{ ms: 1 }]);
  const reader = await createKey('reader', { tenant: team.tenant });
  await open(page, reader, `events?filter=${JSON.stringify([['data.sensor', '=', 'front']])}`);
  await expect(page.getByText('No event in this period has data.sensor.')).toBeVisible();
  await button(page, 'List events').click();
  await expect(page.getByRole('dialog')).toContainText('ops/custom-event-rows');
});

test('choosing minutes shortens the period, and a phone shows the chart before the names', async ({ page }) => {
  const team = await createTenant();
  await track(page, team, (tracker, [fields]) => tracker.trackCustom('load', fields), [{ ms: 1 }]);
  await page.setViewportSize({ width: 375, height: 812 });
  await open(page, team.key, 'events?name=load');
  const top = async locator => (await locator.boundingBox()).y;
  expect(await top(page.locator('.chart'))).toBeLessThan(await top(page.getByRole('table', { name: 'All events' })));
  await expect(page.locator('.chart')).toBeInViewport();

  await setting(page, 'Interval').selectOption('Every minute (today)');
  await expect(page.getByLabel('Period', { exact: true })).toHaveValue('today');
  await expect(setting(page, 'Interval')).toHaveValue('minute');
  // The chart leaves out the empty hours, so it has at most 90 minutes.
  await page.setViewportSize({ width: 1360, height: 900 });
  async function minuteAt(share) {
    await readChart(page, share);
    const label = await page.locator('.u-series .u-value').first().textContent();
    return Date.parse(`1970-01-01T${label}Z`) / 60_000;
  }
  await expect.poll(async () => (await minuteAt(0.99)) - (await minuteAt(0.01))).toBeLessThan(90);

  await open(page, team.key, `events?name=load&from=${day(7)}&to=${day(1)}`);
  await setting(page, 'Interval').selectOption('Every minute (last day)');
  await expect(setting(page, 'Interval')).toHaveValue('minute');
  expect(Object.fromEntries(new URL(page.url()).searchParams)).toMatchObject({ from: day(1), to: day(1) });
});

test('the axis covers negative and very small values', async ({ page }) => {
  const team = await createTenant();
  await track(page, team, (tracker, [fields]) => tracker.trackCustom('drift', fields), [
    { small: -0.0006, tiny: -6e-30 },
  ]);
  await page.addInitScript(() => {
    window.drawnTexts = [];
    CanvasRenderingContext2D.prototype.fillText = text => window.drawnTexts.push(text);
  });
  for (const [field, tick, Mean] of [
    ['small', '-0.0004', '-0.0006'],
    ['tiny', '-4e-30', '-6.000e-30'],
  ]) {
    await open(page, team.key, `events?field=data.${field}`);
    await expectRows(page, TABLE, [{ Mean }]);
    await expect.poll(() => page.evaluate(() => window.drawnTexts)).toContain(tick);
  }
});

test('work events are charted by label and team, apart from a custom event with the name of their type @journey', async ({
  page,
}) => {
  const { key } = await createTenant();
  await storeEvents(key, [
    box({ label: 'car', duration: 100 }),
    box({ label: 'car', duration: 300 }),
    box({ label: 'bus', duration: 900 }, { user_id: 'bo' }),
    box({ label: 'bike', duration: 50 }, { user_id: 'bo' }),
    { event_type: 'custom', data: { name: 'annotation', duration: 7 } },
  ]);
  await api(key, 'PUT', 'team/people/ada', { team: 'red' });

  await open(page, key, 'events');
  await expect(page).toHaveURL(/type=annotation/);
  await expectRows(page, 'All events', [
    { Name: 'Annotations Type', Count: '4' },
    { Name: 'annotation', Count: '1' },
  ]);
  await setting(page, 'Field').selectOption('data.duration');
  await setting(page, 'Group by').selectOption('Team');
  await expectRows(page, TABLE, [
    { Team: '(none)', Mean: '475' },
    { Team: 'red', Mean: '200' },
  ]);

  await setting(page, 'Group by').selectOption('data.label');
  const dialog = page.getByRole('dialog');
  for (const label of ['car', 'bus']) {
    await button(page, 'Add a filter').click();
    await dialog.getByRole('combobox').first().selectOption('data.label');
    await dialog.getByRole('textbox', { name: 'Value' }).fill(label);
    await button(dialog, 'Apply').click();
  }
  await page.reload();
  await expectRows(page, TABLE, [{ 'data.label': 'bus' }, { 'data.label': 'car' }]);
  await expectAccessible(page);
  await button(page, 'List events').click();
  await expect(dialog).toContainText('data.label = car or data.label = bus');
  await expect(dialog.getByRole('row')).toHaveCount(4);
  await button(dialog, 'Close').click();
  await link(page, 'car').click();
  await expectRows(page, TABLE, [{ 'data.label': 'car', Count: '2' }]);

  await link(page, 'annotation').click();
  await expectRows(page, TABLE, [{ Count: '1' }]);
  expect(new URL(page.url()).searchParams.has('type')).toBe(false);
});

test('a hidden text is called hidden, and the request on the page opens it', async ({ page }) => {
  const { key, tenant } = await createTenant();
  await storeEvents(key, [
    { event_type: 'task_status', data: { type: 'mark_invalid', taskId: 't', reason: 'blurred' } },
  ]);
  const main = page.getByRole('main');
  await open(page, await createKey('reader', { tenant }), 'events');
  await expect(main).toContainText('The texts of data.reason and data.taskId are hidden');
  await button(page, 'List events').click();
  await expect(page.getByRole('dialog')).toContainText('the scope operations');

  await open(page, key, 'events?type=task_status&group=data.reason');
  await expectRows(page, TABLE, [{ 'data.reason': '(hidden or none)' }]);
  await expect(main).not.toContainText(/missing|No event in this period has|blurred/);
  await expectAccessible(page);
  await api(key, ...(await main.locator('code').textContent()).split(' '));
  await page.reload();
  await expectRows(page, TABLE, [{ 'data.reason': 'blurred' }]);
  await expect(main).toContainText('The texts of data.taskId are hidden');
});

test('the chart draws the groups in which the statistic is highest, however small they are', async ({ page }) => {
  const { key } = await createTenant();
  const load = (site, ms) => ({ event_type: 'custom', data: { name: 'load', site, ms } });
  await storeEvents(key, [...Array.from({ length: 240 }, (_, i) => load(`s${i % 120}`, i % 120)), load('slow', 9000)]);
  await open(page, key, 'events?name=load&field=data.ms&statistic=p95&group=data.site');

  const top = ['slow', 's119', 's118', 's117', 's116'];
  await expect.poll(async () => Object.keys(await readChart(page, 0.5))).toEqual(top);
  expect((await readTable(page, TABLE)).slice(0, 5).map(row => row['data.site'])).toEqual(top);
  await expect(page.getByText('top 5 groups by “p95”')).toBeVisible();
  await expect(page.getByText('top 100 groups by “p95”')).toBeVisible();
});

test('sorting the list of events finds the highest values beyond the newest 500', async ({ page }) => {
  const { key } = await createTenant();
  const start = Date.parse(`${day(1)}T08:00Z`);
  const events = Array.from({ length: 600 }, (_, i) =>
    box(
      { duration: [50_000, 1][i] ?? 100, corner: [i, [2, 3]] },
      { event_id: randomUUID(), timestamp: new Date(start + 1000 * i).toISOString() },
    ),
  );
  await storeEvents(key, events);
  await open(page, key, 'events?type=annotation&field=data.duration');
  await button(page, 'List events').click();
  const dialog = page.getByRole('dialog');
  const first = dialog.getByRole('row').nth(1);
  await expect(first).toContainText(events[599].event_id);

  const header = dialog.getByRole('button', { name: /^data.duration/ });
  await header.click();
  await expect(first).toContainText(events[0].event_id);
  await expect(first).toContainText('corner [0,[2,3]]');
  await expect(dialog).toContainText('the first 500 by data.duration');
  await expect(header).toBeFocused();
  await header.click();
  await expect(first).toContainText(events[1].event_id);
  await expectAccessible(page);
  const file = await downloadedText(page, dialog.getByRole('button', { name: /as CSV/ }));
  expect(file.trim().split('\n')).toHaveLength(601);
});

test('a point of a share lists only the events that both its filters and its condition allow', async ({ page }) => {
  const { key } = await createTenant();
  const timestamp = `${day(1)}T12:00:00Z`;
  await storeEvents(
    key,
    ['car', 'bus', 'bike'].map(label => box({ label, duration: 1 }, { timestamp })),
  );
  const oneOf = (...labels) => JSON.stringify(labels.map(label => ['data.label', '=', label]));
  const chart = { type: 'annotation', statistic: 'share', filter: oneOf('car', 'bus'), share: oneOf('bus', 'bike') };
  await open(page, key, `events?${new URLSearchParams({ ...chart, from: day(1), to: day(1), bucket: 'day' })}`);

  await expect.poll(() => readChart(page, 0.5)).toEqual({ Share: '50%' });
  await page.locator('.u-over').click();
  await expect(page.getByRole('dialog').getByRole('row')).toHaveText([/Time/, /label bus/]);
});

test.describe('in a Chinese browser', () => {
  test.use({ locale: 'zh-CN' });

  test('the page says that the texts of interactions are hidden', async ({ page }) => {
    const team = await createTenant();
    await track(page, team, (tracker, [fields]) => tracker.trackEvent('layer_shown', fields), [{ layer: 'roads' }]);
    await open(page, team.key, 'events?group=data.layer');
    await expectRows(page, '整个时段', [{ 'data.layer': '（已隐藏或无）', 数量: '1' }]);
    await expect(page.getByText('data.layer 的文本已隐藏')).toContainText('type=user_interaction&field=data.layer');
  });
});
