import {
  adminKey,
  api,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  loaded,
  MARKUP,
  number,
  open,
  readTable,
  stat,
  test,
} from './support.js';

const day = daysAgo => new Date(Date.now() - daysAgo * 86_400_000).toISOString().slice(0, 10);
const hours = seconds => number(seconds / 3600, 1);
const returned = work => (work.tasks_judged ? `${number(work.tasks_returned)} of ${number(work.tasks_judged)}` : '–');
const nameOf = person => person.user_name ?? person.user_id;

test('every number equals that of stats/people, for this period and the one before @journey', async ({ page }) => {
  const [from, to, tz] = [day(14), day(1), 'Asia/Kathmandu'];
  const now = await api(adminKey, 'GET', `stats/people?from=${from}&to=${to}&tz=${tz}`);
  await open(page, adminKey, `people?from=${from}&to=${to}&tz=${tz}`);
  const summary = await api(adminKey, 'GET', `stats/people/summary?from=${from}&to=${to}&tz=${tz}&compare=previous`);
  const before = await api(adminKey, 'GET', `stats/people?${new URLSearchParams(summary.previous_window)}`);

  await expect(stat(page, 'Hours')).toHaveText(hours(now.total.active_time_s));
  await expect(stat(page, 'Submitted')).toHaveText(number(now.total.tasks_submitted));
  await expect(stat(page, 'Reviewed')).toHaveText(number(now.total.tasks_reviewed));
  await expect(stat(page, 'Active people')).toHaveText(number(now.total.active_users));
  await expect(stat(page, 'Returned')).toHaveText(returned(now.total));

  const rows = await readTable(page, 'People');
  expect(now.people.length).toBeGreaterThan(5);
  for (const person of now.people) {
    const row = rows.find(({ Person }) => Person === nameOf(person));
    const earlier = before.people.find(({ user_id }) => user_id === person.user_id);
    for (const [label, metric, format] of [
      ['Hours', 'active_time_s', hours],
      ['Submitted', 'tasks_submitted', number],
      ['Reviewed', 'tasks_reviewed', number],
    ]) {
      const [value, previous] = [format(person[metric]), format(earlier?.[metric] ?? 0)];
      const [shown, note] = row[label].split('\n');
      const comparison = value === previous ? 'Same as before' : previous;
      expect([shown, note?.split(' from ').at(-1)]).toEqual([value, previous === format(0) ? undefined : comparison]);
    }
    expect(row.Returned).toBe(returned(person) + (earlier?.tasks_judged ? `\n${returned(earlier)} before` : ''));
  }

  const sheet = await api(adminKey, 'GET', `stats/timesheet?from=${from}&to=${to}&tz=${tz}&format=json`);
  const cells = await page
    .locator('a.heat:not([data-level="0"])')
    .evaluateAll(links => links.map(a => [new URL(a.href).search, a.title.split(': ').at(-1)]));
  const shownDays = cells.map(([search, value]) => {
    const params = new URLSearchParams(search);
    return `${params.get('user')} ${params.get('day')} ${value}`;
  });
  const workedDays = sheet.filter(row => row.active_hours > 0);
  expect(shownDays.sort()).toEqual(workedDays.map(r => `${r.user_id} ${r.date} ${number(r.active_hours, 2)} h`).sort());
  await expectAccessible(page);
});

test('a team lead finds a person and opens one of their days with the keyboard, and names stay text', async ({
  page,
}) => {
  const { key } = await createTenant();
  await open(page, key, 'people');
  await expect(page.getByText('No work in this period')).toBeVisible();

  const events = [MARKUP, 'Zoë'].map(user_id => ({
    event_type: 'annotation',
    timestamp: '2024-03-05T10:05:59Z',
    user_id,
    project_id: 'p',
    data: { type: 'create', annotationType: 'box', duration: 359_000, success: true },
  }));
  await api(key, 'POST', 'events/batch', { events });
  await expect.poll(async () => (await api(key, 'GET', 'stats/people')).count).toBe(2);
  await open(page, key, 'people?from=2024-03-04&to=2024-03-06');

  const search = page.getByRole('searchbox', { name: 'Find a person' });
  await search.pressSequentially('zoe');
  await expect.poll(async () => (await readTable(page, 'People')).map(row => row.Person)).toEqual(['Zoë']);
  await search.fill('<img');
  await page.reload();
  await loaded(page);
  const quoted = `"'${MARKUP.replaceAll('"', '""')}"`;
  const download = name => downloadedText(page, page.getByRole('button', { name: `Download ${name} as CSV` }));
  expect(await download('People')).toContain(`${quoted},${quoted},0.1,0,`);
  expect(await download('Hours by day')).toContain(`2024-03-06\r\n${quoted},${quoted},0,0.1,0\r\n`);

  await page.getByRole('table', { name: 'Hours by day' }).getByRole('link', { name: MARKUP, exact: true }).focus();
  for (const name of ['ArrowRight', 'ArrowRight', 'Enter']) await page.keyboard.press(name);
  await expect(page).toHaveURL(url => url.pathname.endsWith('/person') && url.searchParams.get('user') === MARKUP);
  await expect(page).toHaveURL(/day=2024-03-05/);

  await open(page, key, 'people?from=2024-01-01&to=2024-12-31');
  await expect(stat(page, 'Hours')).toHaveText('0.2');
  await expect(page.getByText('This period is too long')).toBeVisible();
});

test('a key that is bound to a project sees its people, and an annotator has no access', async ({ page }) => {
  const project_id = 'sim-street-pilot-001';
  const [from, to] = [day(70), day(1)];
  const { total } = await api(adminKey, 'GET', `stats/people?project_id=${project_id}&from=${from}&to=${to}`);
  await open(page, await createKey('reader', { project_id }), `people?from=${from}&to=${to}`);
  await expect(stat(page, 'Hours')).toHaveText(hours(total.active_time_s));
  await open(page, await createKey('reader', { user_id: 'sim-user-0001' }), 'people');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('No access');
});

test('objects and objects per hour equal those of stats/people', async ({ page }) => {
  const range = `from=${day(14)}&to=${day(1)}`;
  const { total, people } = await api(adminKey, 'GET', `stats/people?${range}`);
  await open(page, adminKey, `people?${range}`);
  const rows = await readTable(page, 'People');
  for (const [label, format] of [
    ['Objects', work => number(work.annotations_completed)],
    ['Objects per hour', work => number(work.annotations_per_hour || null, 1)],
  ]) {
    await expect(stat(page, label)).toHaveText(format(total));
    const shown = people.map(person => rows.find(row => row.Person === nameOf(person))[label].split('\n')[0]);
    expect(shown).toEqual(people.map(format));
  }
});
