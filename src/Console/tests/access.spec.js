import {
  api,
  button,
  createKey,
  createTenant,
  downloadedText,
  expect,
  expectAccessible,
  loaded,
  MARKUP,
  number,
  open,
  sql,
  stat,
  test,
} from './support.js';

const menu = page => page.getByRole('navigation').locator('a:not([target])');

async function accept(page, link) {
  await page.goto(link);
  await button(page, 'Accept invitation').click();
  await page.getByRole('link', { name: 'Continue' }).click();
  await expect(menu(page).first()).toBeVisible();
  await loaded(page);
}

test('a lead invites 15 people, of whom one accepts and later loses access @journey', async ({ page }) => {
  const { tenant } = await createTenant();
  const lead = await createKey('lead', { tenant });
  sql(
    `INSERT INTO rev_1.members (tenant, project_id, user_id)
     SELECT :'tenant', 'atlas', CASE n WHEN 15 THEN :'id' ELSE 'Person ' || n END FROM generate_series(1, 15) n`,
    { tenant, id: MARKUP },
  );
  const person = `person?user=${encodeURIComponent(MARKUP)}`;
  await open(page, lead, person);
  await button(page, 'Invite').click();
  await button(page, `Copy: Link for ${MARKUP}`).click();
  await expect(page.getByText('Copied')).toBeVisible();
  const link = await page.getByRole('textbox', { name: 'Link for' }).inputValue();
  await button(page, 'Done').click();

  await page.getByRole('navigation').getByText('More', { exact: true }).click();
  await page.getByRole('link', { name: 'Access', exact: true }).click();
  await button(page, 'Invite people').click();
  await button(page, 'Select all').click();
  await button(page, 'Create links').click();
  const csv = await downloadedText(page, button(page, 'Download all as CSV'));
  expect(new Set(csv.match(/#pli_\w+/g)).size).toBe(14);
  await button(page, 'Done').click();
  await expect(page.getByText('Invited', { exact: true })).toHaveCount(15);
  await expectAccessible(page);

  // A mail scanner opens the link first.
  const urls = [];
  page.on('request', request => urls.push(request.url()));
  await page.goto(link);
  await expectAccessible(page);
  expect(urls.join()).not.toContain('/api/');
  await page.goto('/console/icon.svg');
  await accept(page, link);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('My work');
  await expect(page.getByRole('alert')).toHaveCount(0);
  const key = await page.evaluate(() => localStorage.getItem('pipeline.key'));
  await page.goto(link);
  await button(page, 'Accept invitation').click();
  await expect(page.getByRole('alert')).toContainText('already used');

  await open(page, lead, 'access');
  await button(page, 'Revoke open invitations').click();
  await button(page, 'Revoke').click();
  await expect(page.getByRole('listitem')).toHaveCount(1);
  await open(page, lead, person);
  await expect(page.getByText('Has access')).toBeVisible();
  await button(page, `Revoke access of ${MARKUP}`).click();
  await button(page, 'Revoke').click();
  await expect(page.getByText('no key and no open invitation')).toBeVisible();
  await open(page, key, '');
  await expect(page.getByRole('heading', { name: 'Sign in' })).toBeVisible();
});

test('an invited client sees the progress of two projects and nothing else', async ({ page }) => {
  const lead = await createKey('lead');
  const shared = (await api(lead, 'GET', 'stats/projects')).projects.slice(0, 2);
  const names = shared.map(project => project.project_name ?? project.project_id);
  await open(page, lead, 'access');
  await button(page, 'Invite a client').click();
  await page.getByLabel('Client name').fill('Acme');
  for (const name of names) await page.getByRole('checkbox', { name }).check();
  await expectAccessible(page);
  await button(page, 'Create link').click();

  const failures = [];
  page.on('response', response => response.status() >= 400 && failures.push(response.url()));
  await accept(page, await page.getByRole('textbox', { name: 'Link for Acme' }).inputValue());
  await expect(menu(page)).toHaveText(['Progress']);
  await expect(page.getByRole('heading', { level: 2 })).toHaveText(names);
  await page.getByRole('link', { name: names[0] }).click();
  await expect(stat(page, 'Done')).toHaveText(number(shared[0].done));
  await expectAccessible(page);
  expect(failures).toEqual([]);
});
