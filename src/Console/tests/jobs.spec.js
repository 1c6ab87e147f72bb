import {
  adminKey,
  api,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  MARKUP,
  number,
  open,
  readTable,
  stat,
  test,
} from './support.js';

const median = (id, values = [3, 1, 2]) => ({ request_id: id, algorithm: 'median', input: { values } });
const card = (page, name) => page.getByRole('region', { name, exact: true });
const answer = page => page.locator('.banner-title');
const shownJson = async (page, name) => JSON.parse(await card(page, name).locator('pre').textContent());
const ended = (key, id) => api(key, 'GET', `task/${encodeURIComponent(id)}?wait=60`);

async function run(key, request) {
  await api(key, 'POST', 'compute', request);
  return ended(key, request.request_id);
}

async function confirm(page, label) {
  await page.getByRole('dialog').getByRole('button', { name: label, exact: true }).click();
}

test('an operator finds jobs, reads their arguments and results, and resubmits one', async ({ page }) => {
  const { tenant } = await createTenant();
  const key = await createKey('operator', { tenant });
  await open(page, key, 'jobs');
  await expect(card(page, 'Jobs')).toContainText('Submit one with POST /api/v1/compute');
  await expect(card(page, 'Workers')).toHaveCount(0);

  await Promise.all(Array.from({ length: 15 }, (_, i) => run(key, median(`older-${i}`))));
  const failed = await run(key, { ...median('broken'), algorithm: 'no_such_algorithm' });
  const completed = await run(key, median(MARKUP));
  await open(page, key, 'jobs');
  const { total } = await api(key, 'GET', 'ops/tasks/algorithms?within_s=86400');
  expect(total).toEqual({ tasks: 17, unfinished: 0, completed: 16, abandoned: 1, cancelled: 0 });
  await expect(stat(page, 'Completed')).toHaveText('16');
  await expect(stat(page, 'Failed')).toHaveText('1');
  expect(await readTable(page, 'Algorithms')).toMatchObject([
    { Algorithm: 'Median', Completed: '16', Failed: '0' },
    { Algorithm: 'No such algorithm', Completed: '0', Failed: '1' },
  ]);
  const ids = (await api(key, 'GET', 'ops/tasks')).tasks.map(job => job.task_id);
  const shownIds = async () => (await readTable(page, 'Jobs')).map(row => row.Job);
  expect(await shownIds()).toEqual(ids.slice(0, 15));
  await expectAccessible(page);
  const csv = await downloadedText(page, page.getByRole('button', { name: 'Download Jobs as CSV' }));
  expect(csv.trim().split('\r\n')).toHaveLength(18);
  await page.getByRole('link', { name: 'Older jobs' }).click();
  await expect.poll(shownIds).toEqual(ids.slice(15));

  await page.getByRole('combobox', { name: 'State' }).selectOption('Failed');
  await expect.poll(shownIds).toEqual(['broken']);
  await page.getByRole('link', { name: 'broken' }).click();
  await expect(page.getByRole('alert')).toContainText(failed.error.message);

  // A key for all tenants reaches the job through the list of all tenants.
  await open(page, adminKey, 'jobs?algorithm=median');
  await page.getByRole('row', { name: tenant }).getByRole('link', { name: MARKUP }).click();
  await expect(answer(page)).toHaveText('Completed');
  expect(await shownJson(page, 'Arguments')).toEqual(median(MARKUP));
  expect(await shownJson(page, 'Result')).toEqual(completed.result);
  expect(await readTable(page, 'History')).toHaveLength(completed.transitions.length);
  await expectAccessible(page);

  await page.getByRole('button', { name: 'Resubmit' }).click();
  await page.getByLabel('New id').fill('broken');
  await confirm(page, 'Resubmit');
  await expect(page.getByRole('alert')).toContainText('already exists');
  await expectAccessible(page);
  await page.getByLabel('New id').fill('again');
  await confirm(page, 'Resubmit');
  await expect(page).toHaveURL(/job=again/);
  await expect(card(page, 'Arguments')).toContainText('again');
  await expect(answer(page)).toHaveText('Completed');
  expect((await ended(key, 'again')).result).toEqual(completed.result);

  // The job's tenant doesn't stay selected.
  await expect(page.getByRole('link', { name: 'Dead letters' })).not.toHaveAttribute('href', /tenant/);
  await page.getByRole('main').getByRole('link', { name: 'Analysis jobs' }).click();
  await expect(page.getByRole('button', { name: 'Tenant: default' })).toBeVisible();
});

test('a waiting job is cancelled, and runs when it is resubmitted', async ({ page }) => {
  const { key } = await createTenant();
  const pause = await api(adminKey, 'POST', 'ops/switches?kind=pause&consumer=analysis&minutes=5');
  try {
    await expect
      .poll(async () => {
        const health = await fetch(`${process.env.PROCESSORS_URL}/health`, { headers: { 'X-API-Key': adminKey } });
        return [...new Set((await health.json()).roads.analysis.map(partition => partition.state))];
      })
      .toEqual(['paused']);
    await api(key, 'POST', 'compute', median('waiting', [7]));
    await open(page, key, 'jobs?job=waiting');
    await expect(answer(page)).toHaveText('Submitted');
    await page.getByRole('button', { name: 'Cancel job' }).click();
    await expectAccessible(page);
    await confirm(page, 'Cancel job');
    await expect(answer(page)).toHaveText('Cancelled');
  } finally {
    await api(adminKey, 'DELETE', `ops/switches/${pause.id}`);
  }

  await page.getByRole('button', { name: 'Resubmit' }).click();
  await confirm(page, 'Resubmit');
  await expect(answer(page)).toHaveText('Completed');
  expect(await shownJson(page, 'Result')).toMatchObject({ value: 7 });
  expect((await ended(key, 'waiting')).status).toBe('cancelled');
});

test('a key for all tenants sees the workers, and a key that may not run analyses gets no links', async ({ page }) => {
  await open(page, adminKey, 'jobs');
  await expect(async () => {
    const [{ address, state }] = (await api(adminKey, 'GET', 'ops/workers')).engines;
    expect(await readTable(page, 'Workers')).toMatchObject([
      {
        Engine: address,
        State: 'Online',
        'Python workers': number(state.workers.living),
        Idle: number(state.workers.idle),
      },
    ]);
  }).toPass();

  const { tenant, key } = await createTenant();
  await run(key, median('listed'));
  await open(page, await createKey('operations', { tenant }), 'jobs');
  await expect(card(page, 'Jobs')).toContainText('listed');
  await expect(card(page, 'Jobs').getByRole('link')).toHaveCount(0);
});
