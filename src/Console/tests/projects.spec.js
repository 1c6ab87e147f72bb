import {
  adminKey,
  api,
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
  sendFile,
  stat,
  test,
} from './support.js';

const DAY_MS = 86_400_000;

/** A zone where it is around noon, so that the day doesn't change during a test. */
const offsetHours = 12 - new Date().getUTCHours();
const tz = offsetHours ? `Etc/GMT${offsetHours > 0 ? '-' : '+'}${Math.abs(offsetHours)}` : 'UTC';
const inZone = new URLSearchParams({ tz });
const startedAt = Date.now();

const day = fromToday => new Date(startedAt + offsetHours * 3_600_000 + fromToday * DAY_MS).toISOString().slice(0, 10);

function shown(date) {
  const year = date.slice(0, 4) === day(0).slice(0, 4) ? undefined : 'numeric';
  return new Date(date).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year, timeZone: 'UTC' });
}

/** Five tasks on each of the last days. */
function work(project_id, days, ...actions) {
  return Array.from({ length: days * 5 }, (_, task) =>
    actions.map((type, step) => ({
      event_type: 'task_status',
      timestamp: new Date(startedAt - (1 + (task % days)) * DAY_MS + step * 60_000).toISOString(),
      user_id: `user-${step}`,
      project_id,
      data: { type, taskId: `task-${task}` },
    })),
  ).flat();
}

test('the list and a project show the numbers of the API', async ({ page }) => {
  await open(page, adminKey, `projects?${inZone}`);
  const { projects } = await api(adminKey, 'GET', `stats/projects?${inZone}`);
  const simulated = projects.filter(p => p.project_id.startsWith('sim-'));
  expect(simulated.map(p => p.forecast.code)).toEqual(['ok', 'ok', 'ok']);
  const rows = await readTable(page, 'Progress');
  for (const p of simulated)
    expect(rows.find(row => row.Project === (p.project_name ?? p.project_id))).toMatchObject({
      'Expected finish':
        p.forecast.finish_p10 === p.forecast.finish_p90
          ? shown(p.forecast.finish_p50)
          : expect.stringMatching(`^${shown(p.forecast.finish_p50)}\n.* – ${shown(p.forecast.finish_p90)}$`),
      Done: `${number(p.done)} of ${number(p.total)}`,
      Left: number(p.left),
      'In review': number(p.waiting_for_review),
      'Per day': number(p.pace.per_day, 1),
    });

  const [first] = simulated;
  await page
    .getByRole('table', { name: 'Progress' })
    .getByText(first.project_name ?? first.project_id)
    .click();
  await expect(stat(page, 'Done')).toHaveText(number(first.done));
  await expect(stat(page, 'Left')).toHaveText(number(first.left));
  await expect(stat(page, 'Waiting for review')).toHaveText(number(first.waiting_for_review));
  await expect(stat(page, 'Tasks per day')).toHaveText(number(first.pace.per_day, 1));
  await expect(stat(page, 'Expected finish')).toHaveText(shown(first.forecast.finish_p50));
  const chart = page.getByRole('img', { name: /^Tasks done/ });
  await expect(chart).toBeVisible();
  await expect(chart.locator('.legend-line .u-label')).toHaveText(['Done', 'Total']);
  await expect(chart.locator('.legend-dashed .u-label')).toHaveText(['Expected']);
  await expect(chart.locator('.legend-band .u-label')).toHaveText(['Likely range']);
  await loaded(page);
  await expectAccessible(page);
});

test('a team lead sets a plan and learns whether the project is late @journey', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const lead = await createKey('analyst', { tenant });
  const answer = page.locator('.banner-title').first();
  await open(page, lead, `projects?${inZone}`);
  await expect(page.getByRole('link', { name: 'Connect a tool or import a file' })).toBeVisible();

  await api(key, 'POST', 'events/batch', {
    events: [...work(MARKUP, 10, 'submit', 'mark_valid'), ...work('new', 2, 'submit')],
  });
  const done = async () => (await api(key, 'GET', 'stats/projects')).projects.map(p => [p.done, p.done_when]);
  await expect.poll(done).toEqual([
    [50, 'accepted'],
    [10, 'submitted'],
  ]);
  await page.reload();
  await page.getByRole('row', { name: MARKUP }).getByRole('button', { name: 'Set plan' }).click();
  await page.getByLabel('Total tasks').fill('100');
  await page.getByRole('dialog').getByLabel('Deadline').fill(day(5));
  await expectAccessible(page);
  await page.keyboard.press('Enter');

  await expect(answer).toHaveText('1 of 2 projects is late');
  expect(await readTable(page, 'Progress')).toMatchObject([
    { Project: MARKUP, Status: 'Late', Deadline: `${shown(day(5))}\nat most 10% chance`, Left: '50', 'Per day': '5.0' },
    { Project: 'new', Status: 'No deadline', 'Expected finish': 'Needs a plan', Done: '10' },
  ]);
  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Progress as CSV' }));
  expect(csv).toContain(
    `"'${MARKUP.replace('"', '""')}",Late,${day(9)},${day(9)},${day(9)},${day(5)},0.1,50,100,50,0,5`,
  );
  await expectAccessible(page);

  await page.getByRole('table', { name: 'Progress' }).getByRole('link', { name: MARKUP }).click();
  await expect(answer).toHaveText(`Late: expected to finish on ${shown(day(9))}`);
  await page.getByRole('button', { name: 'Edit plan' }).click();
  await page.getByRole('dialog').getByLabel('Deadline').fill(day(9));
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(answer).toHaveText(`On track: expected to finish on ${shown(day(9))}`);

  await expect(page.getByText(/ is at least 90%\.$/)).toBeVisible();
  await open(page, lead, `projects?${inZone}`);
  await expect(answer).toHaveText('1 project is on track');
  await page.getByRole('table', { name: 'Progress' }).getByRole('link', { name: MARKUP }).click();

  const rule = page.getByLabel('A task is done when it is');
  await page.getByRole('button', { name: 'Edit plan' }).click();
  await rule.selectOption('submitted');
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(page.getByText('Submitted or skipped', { exact: true })).toBeVisible();

  await page.getByRole('button', { name: 'Edit plan' }).click();
  await expect(rule).toHaveValue('submitted');
  await rule.selectOption('');
  for (const input of await page.getByRole('dialog').locator('input').all()) await input.clear();
  await page.getByRole('button', { name: 'Save' }).click();
  await expect(answer).toHaveText('A forecast needs a plan');

  await api(lead, 'PUT', 'projects/new/plan', { total_tasks: 40, due_date: day(30) });
  await open(page, await createKey('reader', { tenant, project_id: 'new' }), `projects?${inZone}`);
  await expect(answer).toHaveText('Too little history for a forecast');
  await expect(stat(page, 'Left')).toHaveText('30');
  await expect(page.getByRole('button', { name: /(Set|Edit) plan/ })).toHaveCount(0);
});

test('a team with only spreadsheets sees its objects and hours, and plans in objects', async ({ page }) => {
  const { tenant, key } = await createTenant();
  const [answer, main] = [page.locator('.banner-title').first(), page.getByRole('main')];
  const allClear = page.getByText('Nothing needs attention');
  const rows = Array.from({ length: 10 }, (_, n) => `ada,barns,${day(-1 - n)},2,12\n`);
  await sendFile(key, `Person,Project,Date,Hours,Objects\n${rows.join('')}`, { time_zone: tz });
  await expect
    .poll(() => api(key, 'GET', 'stats/projects'))
    .toMatchObject({ is_complete: true, projects: [{ unit: 'tasks', done: 0, work: { annotations_completed: 120 } }] });

  await open(page, await createKey('reader', { tenant }), `projects?${inZone}`);
  await expect(answer).toHaveText('120 objects in 20 hours so far');
  expect(await readTable(page, 'Progress')).toEqual([
    { Project: 'barns', Objects: '120', 'Objects per hour': '6.0', Hours: '20.0' },
  ]);
  await page.getByRole('link', { name: 'barns' }).click();
  await expect(main).toContainText('That is 6.0 objects per hour.');
  await expect(allClear).toBeVisible();
  await expect(main).not.toContainText(/task|import a file|analyst|plan/i);

  await open(page, key, `projects?project=barns&${inZone}`);
  await expect(allClear).toBeVisible();
  await button(page, 'Set plan').click();
  await page.getByLabel('Total objects').fill('240');
  await page.getByRole('dialog').getByLabel('Deadline').fill(day(5));
  await button(page, 'Save').click();
  await expect(answer).toHaveText(`Late: expected to finish on ${shown(day(9))}`);
  await expect(stat(page, 'Left')).toHaveText('120');
  await expect(stat(page, 'Objects per day')).toHaveText('12.0');
  await expect(allClear).toHaveCount(0);
  await expect(main).not.toContainText(/task/i);
  await open(page, key, `projects?${inZone}`);
  await expectRows(page, 'Progress', [{ Status: 'Late', Done: '120 of 240 objects', Hours: '20.0' }]);
  await expect(allClear).toHaveCount(0);

  const client = await createKey('client', { tenant, project_id: 'barns' });
  const withoutHours = {
    annotations_completed: 120,
    active_time_s: null,
    annotations_per_hour: null,
    payable_hours: null,
  };
  expect((await api(client, 'GET', 'stats/projects')).projects[0].work).toEqual(withoutHours);
  expect((await api(client, 'GET', 'projects/barns/forecast')).project.work).toEqual(withoutHours);
  await open(page, client, `progress?${inZone}`);
  await expect(answer).toHaveText(`Expected to finish on ${shown(day(9))}`);
  await expect(stat(page, 'Objects done')).toHaveText('120');
  await expect(main).not.toContainText(/task|hour/i);

  await api(key, 'PUT', 'projects/barns/plan', { total_tasks: 240, due_date: day(-2) });
  await open(page, key, `projects?project=barns&${inZone}`);
  await expect(main).toContainText('Change the plan to objects.');
  await expect(stat(page, 'Left')).toHaveCount(0);
  await open(page, client, `progress?${inZone}`);
  await expect(answer).toHaveText('120 objects done so far');
  await expect(main).not.toContainText(/task|\blate/i);

  await sendFile(key, `Person,Project,Date,Hours,Task,Status\nbo,roads,${day(-1)},1,t1,submitted`, { time_zone: tz });
  await expect.poll(async () => (await api(key, 'GET', 'projects/roads/forecast')).project.known_tasks).toBe(1);
  await open(page, key, `projects?${inZone}`);
  await expectRows(page, 'Progress', [{ Status: 'No forecast', Done: '120 objects\n20.0 hours' }, { Done: '1 task' }]);
});

test('an open plan keeps its input and the focus while the list is sorted again', async ({ page }) => {
  const { key } = await createTenant();
  for (const id of ['a', 'b']) await api(key, 'PUT', `projects/${id}/plan`, { total_tasks: 10 });
  await open(page, key, `projects?${inZone}`);
  const refresh = new Promise(resolve => page.route('**/stats/projects?*', resolve, { times: 1 }));

  await button(page, 'Edit plan').last().click();
  await page.getByRole('dialog').getByLabel('Deadline').fill(day(-1));
  await button(page, 'Save').click();
  const delayed = await refresh;
  await button(page, 'Edit plan').first().click();
  await page.getByLabel('Total tasks').fill('7');
  await delayed.continue();
  await expectRows(page, 'Progress', [{ Project: 'b' }, { Project: 'a' }]);

  await page.keyboard.type('5\n');
  await expectRows(page, 'Progress', [{ Left: '10' }, { Left: '75' }]);
  await expect(button(page, 'Edit plan')).toBeFocused();
});
