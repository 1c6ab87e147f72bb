import { sign } from 'node:crypto';
import { createServer, request } from 'node:http';
import {
  adminKey,
  api,
  button,
  chooseFromMenu,
  createKey,
  createTenant,
  expect,
  expectAccessible,
  loaded,
  open,
  test,
} from './support.js';

const menu = page => page.getByRole('navigation').locator('a:not([target])');

test('a browser that opens / signs in with the keyboard, and signs out again @journey', async ({ page }) => {
  await page.goto('/');
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
  await expectAccessible(page);

  await page.getByLabel('API key or token').fill('plk_000000000000_wrong');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('alert')).toBeVisible();

  const key = await createKey('reader');
  await expect(page.getByLabel('API key or token')).toBeFocused();
  await page.keyboard.type(` ${key} `);
  await page.keyboard.press('Enter');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Projects');
  expect(page.url()).not.toContain(key);

  await page.getByRole('button', { name: 'Sign out' }).click();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
  expect(await page.evaluate(() => sessionStorage.length + localStorage.length)).toBe(0);
});

test('signing out ends the other tabs with the same key, and no others', async ({ page, context }) => {
  const [key, duplicate, other] = [await createKey('reader'), await context.newPage(), await context.newPage()];
  await open(page, key, 'people');
  await open(duplicate, key, 'people');
  await open(other, await createKey('reader'), 'people');

  await button(page, 'Sign out').click();
  await expect(duplicate.getByRole('heading', { level: 1 })).toHaveText('Sign in');
  expect(await duplicate.evaluate(() => sessionStorage.length)).toBe(0);
  await other.reload();
  await expect(other.getByRole('heading', { level: 1 })).toHaveText('People');
});

test("the menu shows an annotator's name instead of the key's", async ({ page }) => {
  const { tenant, key } = await createTenant();
  const annotator = await createKey('reader', { tenant, user_id: 'u7' });
  await open(page, annotator, '');
  await expect(page.getByText('Signed in as')).toHaveText('Signed in as u7');
  await api(key, 'PUT', 'names', [{ kind: 'user', id: 'u7', name: 'Ada' }]);
  await page.reload();
  await expect(page.getByText('Signed in as')).toHaveText('Signed in as Ada');
});

test("a page that can't be downloaded says so, and opens after a reload", async ({ page, context }) => {
  await open(page, adminKey, 'search');
  await context.setOffline(true);
  await chooseFromMenu(page, 'Replays');
  await expect(page.getByRole('alert')).toContainText('that Ingest is running');
  await context.setOffline(false);
  await button(page, 'Try again').click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Replays');
});

test('an annotator signs in with a token, but not with one that has expired', async ({ page }) => {
  async function signIn(secondsLeft) {
    const exp = Math.floor(Date.now() / 1000) + secondsLeft;
    const claims = {
      iss: 'https://localhost',
      aud: 'pipeline',
      sub: 'sim-user-0001',
      role: 'reader',
      tenant: 'default',
    };
    const signed = [{ alg: 'RS256' }, { ...claims, exp }]
      .map(part => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const key = { key: Buffer.from(process.env.TOKEN_SIGNING_KEY, 'base64'), format: 'der', type: 'pkcs8' };
    const token = `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
    await page.getByLabel('API key or token').fill(`Bearer ${token}`);
    await page.keyboard.press('Enter');
  }

  await page.goto('/');
  await signIn(-3600);
  await expect(page.getByRole('alert')).toBeVisible();
  await signIn(3600);
  await expect(menu(page)).toHaveText(['My work', 'Timesheet']);
  await loaded(page);
  await expect(page.getByRole('alert')).toHaveCount(0);
});

const TEAM = ['Projects', 'People', 'Quality', 'Timesheet'];
const DATA = ['Events', 'Live tail', 'Analyses', 'Alerts', 'Tools'];
const ROLES = [
  ['reader', {}, [...TEAM, 'Sources', 'Events', 'Tools'], 'Projects'],
  ['reader', { project_id: 'sim-street-pilot-001' }, [...TEAM, 'Events', 'Tools'], 'Projects'],
  ['reader', { user_id: 'sim-user-0001' }, ['My work', 'Timesheet'], 'My work'],
  ['lead', {}, [...TEAM, 'Pay', 'Sources', 'Events', 'Analyses', 'Alerts', 'Tools', 'Calendar', 'Access'], 'Projects'],
  ['producer', {}, ['Sources'], 'Sources'],
  ['operator', {}, [...TEAM, 'Sources', ...DATA, 'Dead letters', 'Analysis jobs', 'Search'], 'Dead letters'],
  [
    'operator',
    { tenant: '*' },
    [...TEAM, 'Sources', ...DATA, 'Status', 'Dead letters', 'Replays', 'Analysis jobs', 'Performance', 'Search'],
    'Status',
  ],
];

for (const [role, limits, pages, home] of ROLES)
  test(`${role} ${JSON.stringify(limits)} sees only pages whose requests succeed @journey`, async ({ page }) => {
    const failures = [];
    page.on('response', response => response.status() >= 400 && failures.push(response.url()));
    await open(page, await createKey(role, limits), '');
    await expect(menu(page)).toHaveText(pages);
    await expect(page.locator('nav [aria-current=page]')).toHaveText(home);
    for (const name of pages) {
      await chooseFromMenu(page, name);
      await expect(page.locator('nav [aria-current=page]')).toHaveText(name);
      await loaded(page);
    }
    expect(failures).toEqual([]);
  });

test('the menu groups the pages by job, and folds those that are rarely needed', async ({ page }) => {
  const shown = page
    .getByRole('navigation')
    .locator('a:not([target]), summary, .menu-heading')
    .filter({ visible: true });
  const groups = [
    'Team',
    ...TEAM,
    'Pay',
    'Sources',
    'Data',
    ...DATA,
    'Pipeline',
    'Status',
    'Dead letters',
    'Replays',
    'More',
  ];
  await open(page, adminKey, 'calendar');
  await expect(shown).toHaveText([...groups, 'Calendar', 'Access', 'Analysis jobs', 'Performance', 'Search']);
  await chooseFromMenu(page, 'Quality');
  await expect(shown).toHaveText(groups);
  await open(page, await createKey('reader', { user_id: 'sim-user-0001' }), '');
  await expect(shown).toHaveText(['My work', 'Timesheet']);
});

test('a forbidden or unknown page says so, and a revoked key leads back to signing in', async ({ page }) => {
  const key = await createKey('reader');
  await open(page, key, 'status');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('No access');
  await open(page, key, 'nowhere');
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Page not found');

  await api(adminKey, 'DELETE', `ops/keys/${key.split('_')[1]}`);
  const me = () => fetch(`${process.env.INGEST_URL}/api/v1/me`, { headers: { 'X-API-Key': key } });
  await expect.poll(async () => (await me()).status).toBe(401);
  await menu(page).getByText('People').click();
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
});

test('the project, the period and the time zone live in the URL', async ({ page }) => {
  const select = name => page.getByRole('combobox', { name, exact: true });
  await open(page, adminKey, 'people?tz=Nowhere&period=never');
  await expect(page).toHaveURL(/\?tz=UTC&period=last_30_days$/);

  await select('Project').selectOption('sim-harbour-pilot-002');
  await select('Time zone').selectOption('Europe/Berlin');
  await select('Period').selectOption('last_week');
  await select('Period').selectOption('Choose dates…');
  await page.getByLabel('First day').fill('2024-03-01');
  await page.getByLabel('Last day').fill('2024-03-05');
  await page.keyboard.press('Enter');
  await expect(page).toHaveURL(/from=2024-03-01&to=2024-03-05/);

  await select('Period').selectOption('Choose dates…');
  await expect(page.getByRole('dialog')).toBeVisible();
  await page.goBack();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await page.reload();
  await expect(select('Project')).toHaveValue('sim-harbour-pilot-002');
  await expect(select('Time zone')).toHaveValue('Europe/Berlin');
  await expect(select('Period')).toHaveValue('last_week');
});

test('the list of projects keeps the focus when an arrow key selects one', async ({ page }) => {
  const list = page.getByRole('combobox', { name: 'Project', exact: true });
  await open(page, adminKey, 'projects');
  await expect(list.getByRole('option')).toHaveCount(4);
  await list.press('ArrowDown');
  await expect(page.getByRole('heading', { level: 1 })).not.toHaveText('Projects');
  await expect(list).toBeFocused();
});

test('the id .. is rejected instead of being sent to another route', async ({ page }) => {
  await open(page, adminKey, 'task?in=sim-street-pilot-001&task=..');
  await expect(page.getByRole('alert')).toContainText("can't be part of a URL");
});

test("a metric shows the API's definition, and the theme can be switched", async ({ page }) => {
  const { metrics } = await api(adminKey, 'GET', 'metrics/definitions');
  await open(page, adminKey, 'people');
  await page.getByRole('button', { name: 'Definition of Hours' }).first().press('Enter');
  await expect(page.locator(':popover-open')).toContainText(metrics.find(m => m.name === 'active_time_s').text);
  await page.keyboard.press('Escape');
  await expect(page.locator(':popover-open')).toHaveCount(0);

  await page.getByRole('button', { name: 'Switch theme' }).click();
  await page.reload();
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');
});

test('it works behind a proxy that adds a path prefix', async ({ page }) => {
  const proxy = createServer((incoming, outgoing) => {
    if (!incoming.url.startsWith('/team/')) return outgoing.writeHead(404).end();
    const target = process.env.INGEST_URL + incoming.url.slice('/team'.length);
    const headers = { ...incoming.headers, 'x-api-key': incoming.url.includes('/api/') ? adminKey : [] };
    incoming.pipe(
      request(target, { headers }, response =>
        response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
      ),
    );
  });
  await new Promise(resolve => proxy.listen(0, '127.0.0.1', resolve));
  try {
    await page.goto(`http://127.0.0.1:${proxy.address().port}/team/`);
    await menu(page).getByText('People').click();
    await page.reload();
    await expect(page.getByRole('table', { name: 'People' }).first()).toBeVisible();
    await expect(page).toHaveURL(/\/team\/console\/people/);
  } finally {
    await page.goto('about:blank');
    proxy.close();
  }
});
