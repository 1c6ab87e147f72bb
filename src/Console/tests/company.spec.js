import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { LIFETIME_S, startProvider } from './identityProvider.js';
import { adminKey, button, expect, expectAccessible, loaded, MARKUP, test } from './support.js';

const { INGEST_URL, ISSUER } = process.env;
const [NAME, REFRESHED] = [`张伟 ${MARKUP}`, 'refresh_token.consumed'];
const DEEP_LINK = '/console/people?period=last_week&tz=Asia%2FShanghai';

const companyButton = page => button(page, 'Sign in with your company account');
const expectAlert = (page, text) => expect(page.getByRole('alert').first()).toContainText(text);
const menuLink = (page, name) => page.getByRole('navigation').getByRole('link', { name });

let provider, proxy, proxyUrl;

// Ingest keeps the provider's signing key, so the tests can't continue in a new worker after a failure.
test.describe.configure({ mode: 'serial' });

test.beforeAll(async () => {
  proxy = createServer(({ url, headers }, outgoing) => {
    if (!url.startsWith('/team/')) return outgoing.writeHead(404).end();
    request(INGEST_URL + url.slice('/team'.length), { headers }, response =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
    ).end();
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  proxyUrl = `http://127.0.0.1:${proxy.address().port}/team`;
  provider = await startProvider(ISSUER, [`${INGEST_URL}/console/sign-in`, `${proxyUrl}/console/sign-in`], NAME);
});

test.beforeEach(() => Object.assign(provider, { behavior: {}, events: [] }));

test.afterAll(() => {
  provider.close();
  proxy.close();
});

async function chooseAccount(page, account) {
  await companyButton(page).click();
  await button(page, account).click();
}

async function signIn(page, { stay = false } = {}) {
  await page.goto(DEEP_LINK);
  await page.getByLabel('Stay signed in').setChecked(stay);
  await chooseAccount(page, 'reader');
  await expectSignedIn(page);
}

async function expectSignedIn(page) {
  await page.getByText(`Signed in as ${NAME}`).waitFor();
  await loaded(page);
  await expect(page.getByRole('alert')).toHaveCount(0);
}

/** Moves the clock of all tabs forward. */
async function advance(page, seconds) {
  await page.clock.setSystemTime((await page.evaluate(() => Date.now())) + seconds * 1000);
}

/** Like the browser's Duplicate command, window.open copies sessionStorage. */
async function duplicate(page) {
  const [tab] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => void open(location.href))]);
  return tab;
}

async function newTab(page) {
  const tab = await page.context().newPage();
  await tab.goto(DEEP_LINK);
  return tab;
}

/** Holds back token responses until the returned function is called. */
function holdTokens() {
  let release;
  provider.behavior.tokensWaitFor = new Promise(resolve => {
    release = resolve;
  });
  return release;
}

function expectWaitingTab(page) {
  return expect.poll(() => page.evaluate(async () => (await navigator.locks.query()).pending.length)).toBe(1);
}

test('behind a path prefix, a deep link survives a denied login, and signing out ends both sessions', async ({
  page,
}) => {
  const urls = [];
  page.on('request', sent => urls.push(sent.url()));
  const response = await page.goto(proxyUrl + DEEP_LINK);
  expect(response.headers()['content-security-policy']).toContain(`; connect-src 'self' ${ISSUER}; `);
  await expect(companyButton(page)).toBeFocused();
  const scripts = urls.filter(url => url.endsWith('.js')).map(url => url.replace(/(-[\w-]{8})?\.js$/, ''));
  expect(scripts.sort()).toEqual(
    ['base', 'console', 'rolldown-runtime', 'shell', 'start'].map(name => `${proxyUrl}/console/${name}`),
  );

  await chooseAccount(page, 'deny');
  await expectAlert(page, '<b>No</b>');
  await expectAccessible(page);
  await chooseAccount(page, 'reader');
  await expectSignedIn(page);
  await expect(page).toHaveURL(proxyUrl + DEEP_LINK);
  expect(urls.findLast(url => url.includes('/auth?'))).toMatch(/audience=pipeline.*prompt=login/);

  const usedRedirect = urls.find(url => url.includes('sign-in?code='));
  await page.goto(usedRedirect);
  await expectSignedIn(page);
  await (await page.context().newPage()).goto(usedRedirect);
  await expectAlert(page.context().pages()[1], 'another tab');

  await button(page, 'Sign out').click();
  await button(page, 'End session').waitFor();
  expect(provider.events).toEqual(['grant.revoked']);
  await button(page, 'End session').click();
  await expect(page).toHaveURL(`${proxyUrl}/console/`);
  expect(await page.evaluate(() => sessionStorage.length + localStorage.length)).toBe(0);
  await companyButton(page).click();
  await expect(button(page, 'reader')).toBeVisible();
});

for (const [kind, stay, openTab] of [
  ['duplicated', false, duplicate],
  ['new', true, newTab],
])
  test(`a ${kind} tab shares each refresh, and signing out during one signs out both tabs`, async ({ page }) => {
    await signIn(page, { stay });
    const tab = await openTab(page);
    await expectSignedIn(tab);
    for (const [name, tabs] of [
      ['Projects', [page, tab]],
      ['People', [tab, page]],
    ]) {
      const release = holdTokens();
      await advance(page, LIFETIME_S);
      for (const each of tabs) await menuLink(each, name).click();
      await expectWaitingTab(page);
      release();
      await Promise.all(tabs.map(expectSignedIn));
    }
    expect(provider.events).toEqual([REFRESHED, REFRESHED]);

    const release = holdTokens();
    await advance(page, LIFETIME_S);
    await Promise.all([tab.waitForRequest(`${ISSUER}/token`), menuLink(tab, 'Projects').click()]);
    await button(page, 'Sign out').click();
    await expectWaitingTab(page);
    release();
    await button(page, 'End session').waitFor();
    await tab.reload();
    await expect(companyButton(tab)).toBeVisible();
    expect(provider.events).toEqual([REFRESHED, REFRESHED, REFRESHED, 'grant.revoked']);
  });

test('a token that Ingest rejects is refreshed, and a revoked or expired session leads back to its page', async ({
  page,
}) => {
  provider.behavior.firstTokenIsExpired = true;
  await signIn(page);
  expect(provider.events).toEqual([REFRESHED]);

  await provider.refreshToken.destroy();
  provider.behavior = { omitsRefreshToken: true };
  for (const name of ['Projects', 'People']) {
    await advance(page, LIFETIME_S);
    await menuLink(page, name).click();
    await expectAlert(page, 'session has ended');
    await companyButton(page).click();
    await expectSignedIn(page);
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(name);
  }
  expect(provider.events).toEqual([REFRESHED, 'grant.error']);
});

test('a session outlasts an outage of the provider, during which signing out still works', async ({ page }) => {
  await signIn(page);
  provider.behavior = { isDown: true };
  await advance(page, LIFETIME_S - 60);
  await page.reload();
  await expectSignedIn(page);

  await advance(page, 60);
  for (provider.behavior of [{ isDown: true }, { isRateLimited: true }]) {
    await page.reload();
    await expectAlert(page, "isn't responding");
  }
  provider.behavior = {};
  await button(page, 'Try again').click();
  await expectSignedIn(page);
  expect(provider.events).toEqual([REFRESHED]);

  provider.behavior = { isDown: true };
  await button(page, 'Sign out').click();
  await expectAlert(page, 'signed out of Pipeline');
  await companyButton(page).click();
  await expectAlert(page, 'Try again');
});

test('an account without a tenant or a role is told so, and can change to another', async ({ page }) => {
  await page.goto('/');
  await chooseAccount(page, 'no-tenant');
  await expectAlert(page, "doesn't accept your company account");
  await button(page, 'Sign out').click();
  await button(page, 'End session').click();
  await chooseAccount(page, 'no-role');
  await expect(page.getByText('Your account has no role')).toBeVisible();
});

test('a key replaces a company session, even if that session ends at the same moment', async ({ page }) => {
  const tab = await newTab(page);
  await tab.getByLabel('API key or token').fill(adminKey);
  await tab.getByLabel('Stay signed in').check();
  await signIn(page, { stay: true });

  const release = holdTokens();
  await provider.refreshToken.destroy();
  await advance(page, LIFETIME_S);
  await Promise.all([page.waitForRequest(`${ISSUER}/token`), page.reload()]);
  await button(tab, 'Sign in').click();
  await expect(tab.getByRole('navigation').getByText('Dead letters')).toBeVisible();
  await expect.poll(() => page.evaluate(() => localStorage.getItem('pipeline.key'))).toBe(adminKey);
  release();
  await expect(page.getByRole('navigation').getByText('Dead letters')).toBeVisible();
});
