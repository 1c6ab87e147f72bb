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
  sendFile,
  stat,
  test,
} from './support.js';

const [ADA, REVIEWER, PROJECT, TASK] = [`ada ${MARKUP}`, 'secret-reviewer', `streets ${MARKUP}`, `task ${MARKUP}`];
const COMMENT = `Too wide ${MARKUP}`;
const hours = seconds => number(seconds / 3600, 1);

/** On 5 March 2024, Ada works from 08:00 to 08:30 and from 09:30 to 10:00 UTC, and one of her tasks is returned. */
async function storeDay() {
  const { tenant, key } = await createTenant();
  const event = (user_id, time, event_type, data, more) => ({
    event_type,
    timestamp: `2024-03-05T${time}Z`,
    user_id,
    project_id: PROJECT,
    data,
    ...more,
  });
  const work = (time, task_id) =>
    event(
      ADA,
      time,
      'annotation',
      { type: 'create', annotationType: 'box', duration: 1_795_000, success: true },
      { task_id },
    );
  const status = (user, time, type, taskId, more) => event(user, time, 'task_status', { type, taskId, ...more });
  const events = [
    work('08:29:55', TASK),
    status(ADA, '08:29:56', 'submit', TASK),
    work('09:59:55', 'waiting'),
    status(ADA, '09:59:56', 'submit', 'waiting'),
    status(REVIEWER, '11:00:00', 'mark_invalid', TASK, { comment: COMMENT }),
    { ...status(REVIEWER, '11:05:00', 'assign', 'next', { assignee: ADA }), project_id: 'harbour' },
  ];
  expect((await api(key, 'POST', 'events/batch', { events })).processed_count).toBe(events.length);
  await api(key, 'PUT', 'names', [{ kind: 'user', id: REVIEWER, name: 'Secret Reviewer' }]);
  const tasks = `projects/${encodeURIComponent(PROJECT)}/tasks`;
  await expect
    .poll(async () => (await api(key, 'GET', tasks)).tasks.map(task => `${task.state} ${task.annotating_s}`))
    .toEqual(['submitted 1800', 'returned 1800']);
  await expect.poll(async () => (await api(key, 'GET', `users/${encodeURIComponent(ADA)}/open-tasks`)).to_do).toBe(1);
  return { tenant, key };
}

let team;
test.beforeAll(async () => {
  team = await storeDay();
});

test('an annotator sees their day and why a task came back, but nothing of the reviewer', async ({ page }) => {
  const responses = [];
  page.on('response', response => {
    if (response.url().includes('/api/'))
      responses.push(
        response.text().then(
          text => `${response.status()} ${text}`,
          () => '200',
        ),
      );
  });
  const key = await createKey('reader', { tenant: team.tenant, user_id: ADA });
  await open(page, key, '?tz=Asia/Kathmandu&from=2024-03-04&to=2024-03-10');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('My work');
  await expect(stat(page, 'Active')).toHaveText('1.0 h');
  await expect(stat(page, 'Pauses')).toHaveText('1.0 h in 1 pause');
  await expect(stat(page, 'Returned')).toHaveText('1 of 1 judged');
  await expect(stat(page, 'Tasks to fix')).toHaveText('1');
  await page.getByText('Show every interval').click();
  expect((await readTable(page, 'Intervals')).map(Object.values)).toEqual([
    ['13:45:00', '14:15:00', 'Active', '30.0'],
    ['14:15:00', '15:15:00', 'Pause', '60.0'],
    ['15:15:00', '15:45:00', 'Active', '30.0'],
  ]);
  expect(await readTable(page, 'Returned and open tasks')).toMatchObject([
    { Task: TASK, State: 'Returned', Project: PROJECT, Comment: COMMENT },
    { Task: 'next', State: 'To do', Project: 'harbour' },
  ]);
  const file = await downloadedText(page, page.getByRole('button', { name: 'Download Returned and open tasks' }));
  expect(file).toContain('Too wide');
  expect(file).not.toMatch(/secret/i);
  await expectAccessible(page);

  await page.getByRole('button', { name: 'Next day' }).press('Enter');
  await expect(page.getByText('No active time on this day')).toBeVisible();
  await expect(page).toHaveURL(/day=2024-03-06/);

  await page.getByRole('link', { name: TASK }).click();
  await expect(page.locator('.banner')).toContainText(COMMENT);
  await expect(stat(page, 'Annotating time')).toHaveText('30 min');
  expect(await readTable(page, 'Submissions')).toMatchObject([
    { Annotator: ADA, Verdict: 'Returned', Reviewer: 'Someone else' },
  ]);
  expect((await Promise.all(responses)).filter(text => /^[45]|secret/i.test(text))).toEqual([]);

  await open(page, key, `person?user=${REVIEWER}`);
  await expect(page.getByText('Your key shows only your own work')).toBeVisible();
});

test("a team lead goes from a project's tasks to a task and its people", async ({ page }) => {
  await open(page, team.key, `projects?${new URLSearchParams({ project: PROJECT })}`);
  const tasks = async () => (await readTable(page, 'Tasks')).map(row => `${row.Task}: ${row.State}`);
  await expect(page.getByRole('button', { name: 'Submitted 1' })).toHaveAttribute('aria-pressed', 'true');
  await expect.poll(tasks).toEqual(['waiting: Submitted']);
  await page.getByLabel('Search tasks').fill('<IMG');
  await expect.poll(tasks).toEqual([`${TASK}: Returned`]);
  expect(await downloadedText(page, page.getByRole('button', { name: 'Download Tasks' }))).toContain(',returned,');

  await page.getByRole('link', { name: TASK }).click();
  await expect(page.locator('.banner-title')).toHaveText(/^Returned .* by Secret Reviewer$/);
  expect((await readTable(page, 'History')).map(row => `${row.Time}, ${row.State}, ${row.By}`)).toEqual([
    `5 Mar 2024, 08:29, Submitted, ${ADA}`,
    '5 Mar 2024, 11:00, Returned, Secret Reviewer',
  ]);
  await expectAccessible(page);

  // The reviewer has nothing to fix, although the returned task names them.
  await page.getByRole('link', { name: 'Secret Reviewer' }).first().click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Secret Reviewer');
  await loaded(page);
  await expect(page.getByText('Returned and open tasks')).toHaveCount(0);
  await expect(stat(page, 'Tasks to fix')).toHaveCount(0);

  await open(page, team.key, 'person?user=unknown&day=2024-13-45');
  await expect(page.getByText('No work yet')).toBeVisible();
  await open(page, team.key, 'task?in=harbour&task=unknown');
  await expect(page.getByText('Task not found')).toBeVisible();
});

test('a team lead learns that the work of an empty day was dropped', async ({ page }) => {
  const { tenant, key } = await storeDay();
  const query = new URLSearchParams({ kind: 'drop', minutes: 10, tenant, user_id: ADA });
  const rule = await api(adminKey, 'POST', `ops/switches?${query}`);
  try {
    const data = { type: 'submit', taskId: 'lost' };
    const event = { event_type: 'task_status', timestamp: '2024-03-07T10:00:00Z', user_id: ADA, project_id: 'p', data };
    // The processors learn about a rule within seconds, so the first events may still be stored.
    await expect(async () => {
      await api(key, 'POST', 'events/batch', { events: [{ ...event, event_id: crypto.randomUUID() }] });
      const summary = await api(key, 'GET', 'stats/timesheet/summary?from=2024-03-06&to=2024-03-06');
      expect(summary.incomplete_reasons.map(reason => reason.code)).toContain('events_dropped');
    }).toPass({ timeout: 60_000 });
    await open(page, key, `person?${new URLSearchParams({ user: ADA, day: '2024-03-06' })}`);
    await page.getByRole('link', { name: 'Is work missing?' }).click();
    await expect(page.locator('.banner')).toContainText('A traffic rule dropped events');
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${rule.id}`);
  }
});

test("erasing the annotator or the reviewer removes a verdict's comment", async () => {
  const path = `projects/${encodeURIComponent(PROJECT)}/tasks/${encodeURIComponent(TASK)}`;
  for (const user_id of [ADA, REVIEWER]) {
    const { key } = await storeDay();
    const submissions = async () => (await api(key, 'GET', path)).submissions;
    expect(await submissions()).toMatchObject([{ verdict: 'returned', comment: COMMENT }]);
    await api(key, 'DELETE', `events/events/${encodeURIComponent(user_id)}`);
    await expect.poll(submissions).toMatchObject([{ verdict: 'returned', comment: null }]);
  }
});

test("a simulated person's numbers equal the API's", async ({ page }) => {
  const [user, tz] = ['sim-user-0001', 'tz=Europe/Berlin'];
  const statistics = query => api(adminKey, 'GET', `events/stats/${user}?${tz}&${query}`);
  const { series } = await statistics('period=last_month&bucket=day');
  const busiest = series.reduce((a, b) => (b.active_time_s > a.active_time_s ? b : a));
  const day = new Date(busiest.start).toLocaleDateString('sv', { timeZone: 'Europe/Berlin' });
  expect(busiest.active_time_s).toBeGreaterThan(0);

  // The periods move at midnight, so the page and the API are read again until they agree.
  await expect(async () => {
    await open(page, adminKey, `person?user=${user}&day=${day}&period=last_month&${tz}`);
    const text = label => stat(page, label).textContent();
    for (const [label, period] of [
      ['Today', 'today'],
      ['This week', 'this_week'],
      ['This month', 'this_month'],
    ])
      expect(await text(label)).toBe(`${hours((await statistics(`period=${period}`)).active_time_s)} h`);
    const month = await statistics('period=last_month');
    expect(await Promise.all(['Hours', 'Submitted', 'Returned'].map(text))).toEqual([
      hours(month.active_time_s),
      number(month.tasks_submitted),
      `${number(month.tasks_returned)} of ${number(month.tasks_judged)} judged`,
    ]);
    // Depending on the date, this person may have reviewed nothing in either month.
    const { previous } = await api(adminKey, 'GET', `stats/users/${user}/summary?period=last_month&${tz}`);
    const reviewed = month.tasks_reviewed + previous.tasks_reviewed > 0 ? [number(month.tasks_reviewed)] : [];
    expect(await stat(page, 'Reviewed').allTextContents()).toEqual(reviewed);
  }).toPass();
  await expect(stat(page, 'Active')).toHaveText(`${hours(busiest.active_time_s)} h`);
  const timeline = await api(adminKey, 'GET', `stats/users/${user}/timeline?to=${day}&${tz}`);
  expect(timeline.active_time_s).toBe(busiest.active_time_s);
  await expect(page.locator('.day-track > *')).toHaveCount(timeline.intervals.length);
});

test('a person whose tasks were all accepted is told that nothing is waiting', async ({ page }) => {
  const { key } = await createTenant();
  expect((await sendFile(key, 'Person,Project,Date,Hours,Task,Status\nada,p,2024-03-04,2,t,approved')).ok).toBe(true);
  const march = 'from=2024-03-01&to=2024-03-31';
  await expect.poll(async () => (await api(key, 'GET', `events/stats/ada?${march}`)).tasks_judged).toBe(1);
  await open(page, key, `person?user=ada&${march}`);
  await expect(page.getByText('Nothing is waiting')).toBeVisible();
});
