// Shared by all specs. PIPELINE_API_KEY is an admin key for all tenants. The default tenant holds a simulated team,
// which specs only read. A spec that sends events or changes anything uses a tenant of its own.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import AxeBuilder from '@axe-core/playwright';
import { test as base, expect } from '@playwright/test';

export { expect };

export const adminKey = process.env.PIPELINE_API_KEY;

/** A name or id that would run, or break a URL or a spreadsheet, if it weren't treated as text. */
export const MARKUP = '=<img src=x onerror=alert(1)> "&#?/%';

/** The same as a cell of a CSV file. */
export const QUOTED = `"${MARKUP.replaceAll('"', '""')}"`;

/** Every test also fails on a script error, a violation of the Content-Security-Policy or a request to another host. */
export const test = base.extend({
  page: async ({ page, baseURL }, use) => {
    const problems = [];
    page.on('pageerror', error => problems.push(error.stack));
    page.on('dialog', dialog => problems.push(`dialog: ${dialog.message()}`));
    page.on('console', message => {
      if (message.type() === 'error' && !message.text().startsWith('Failed to load')) problems.push(message.text());
    });
    page.on('request', request => {
      if (new URL(request.url()).hostname !== new URL(baseURL).hostname && !request.url().startsWith('blob:'))
        problems.push(`request to ${request.url()}`);
    });
    await use(page);
    expect(problems).toEqual([]);
  },
});

/** Calls the API below /api/v1 and returns the JSON of a successful response. */
export async function api(key, method, path, body) {
  const response = await fetch(`${process.env.INGEST_URL}/api/v1/${path}`, {
    method,
    headers: { 'X-API-Key': key, ...(body && { 'Content-Type': 'application/json' }) },
    body: body && JSON.stringify(body),
  });
  const text = await response.text();
  expect(response.ok, `${method} ${path}: ${response.status} ${text}`).toBe(true);
  return text ? JSON.parse(text) : undefined;
}

/** Sends events to an empty tenant, and waits until they can be queried. By default, they are ada's and occur now. */
export async function storeEvents(key, events) {
  const defaults = { timestamp: new Date().toISOString(), user_id: 'ada', project_id: 'p' };
  for (let i = 0; i < events.length; i += 500) {
    const batch = events.slice(i, i + 500).map(event => ({ event_id: randomUUID(), ...defaults, ...event }));
    await api(key, 'POST', 'events/batch', { events: batch });
  }
  const count = list => [...list.events, ...list.types].reduce((sum, entry) => sum + entry.count, 0);
  await expect.poll(async () => count(await api(key, 'GET', 'stats/events'))).toBe(events.length);
}

/** The event of a box that was drawn. */
export function box(fields, event = {}) {
  return {
    event_type: 'annotation',
    data: { type: 'create', annotationType: 'box', success: true, ...fields },
    ...event,
  };
}

/** Imports a file through the API, and returns the response. */
export function sendFile(key, body, settings) {
  const url = `${process.env.INGEST_URL}/api/v1/sources?${new URLSearchParams(settings)}`;
  return fetch(url, { method: 'POST', headers: { 'X-API-Key': key }, body });
}

/** The report or the problem that importing a file would give. */
export async function dryRun(key, body, settings) {
  return (await sendFile(key, body, { ...settings, dry_run: true })).json();
}

/** Runs SQL with psql. */
export function sql(text, variables = {}, url = process.env.DATABASE_URL) {
  const options = Object.entries({ ON_ERROR_STOP: 1, ...variables }).map(([name, value]) => `-v${name}=${value}`);
  execFileSync('psql', ['-X', ...options, url], { input: text });
}

/** @param limits `tenant`, `user_id` and `project_id` */
export async function createKey(role, limits = {}) {
  return (await api(adminKey, 'POST', `ops/keys?${new URLSearchParams({ name: role, role, ...limits })}`)).key;
}

/** An empty tenant and its admin key. */
export async function createTenant() {
  const tenant = `spec-${randomUUID().slice(0, 8)}`;
  return { tenant, key: await createKey('admin', { tenant }) };
}

/** Opens a page, such as `people?period=last_week`, as the owner of the key. */
export async function open(page, key, path) {
  await page.goto('/console/icon.svg');
  await page.evaluate(value => sessionStorage.setItem('pipeline.key', value), key);
  await page.goto(`/console/${path}`);
  await loaded(page);
}

export async function loaded(page) {
  await page.locator('body:has(h1):not(:has([aria-busy=true]))').waitFor();
}

/** The visible rows of a table, each as an object of cell texts by column label. */
export async function readTable(page, name) {
  return page.getByRole('table', { name, exact: true }).evaluate(table => {
    // biome-ignore lint/performance/useDomNodeTextContent: the test reads what is rendered.
    const [labels, ...rows] = [...table.rows].map(row => [...row.cells].map(cell => cell.innerText.trim()));
    return rows.map(cells => Object.fromEntries(cells.map((text, i) => [labels[i], text])));
  });
}

export function expectRows(page, name, rows) {
  return expect.poll(() => readTable(page, name)).toMatchObject(rows);
}

/** Opens a page through the menu, and unfolds its section first. */
export async function chooseFromMenu(page, name) {
  const link = page.getByRole('navigation').locator('a').getByText(name, { exact: true });
  await link.waitFor({ state: 'attached' });
  if (!(await link.isVisible())) await link.locator('..').locator('summary').click();
  await link.click();
}

export function button(page, name) {
  return page.getByRole('button', { name, exact: true });
}

/** The control of a form field. */
export function setting(page, label) {
  return page
    .locator('.field', { has: page.locator('> span').getByText(label, { exact: true }) })
    .locator('select, input');
}

/** The value of a headline number. */
export function stat(page, label) {
  return page.locator('.stat', { has: page.locator('dt').getByText(label, { exact: true }) }).locator('.stat-value');
}

/** Clicks a button and returns the text of the file that it downloads. */
export async function downloadedText(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), button.click()]);
  return readFile(await download.path(), 'utf8');
}

/** Formats a number independently of the console's code. */
export function number(value, digits = 0) {
  return value?.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits }) ?? '–';
}

/** Runs axe in the light theme on a desktop and in the dark theme on a phone, where the page must not scroll sideways. */
export async function expectAccessible(page) {
  const desktop = page.viewportSize();
  for (const [colorScheme, viewport] of [
    ['dark', { width: 360, height: 740 }],
    ['light', desktop],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(viewport);
    await expect(page.locator('html')).toHaveAttribute('data-theme', colorScheme);
    await expectAccessibleNow(page);
  }
}

/** The same checks, in the current theme and size only. */
export async function expectAccessibleNow(page) {
  const { width } = page.viewportSize();
  const message = `${page.url()} at ${width} px`;
  await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth), { message }).toBe(width);
  await expect.poll(() => cutTables(page), { message }).toEqual([]);
  // By default, axe also computes a selector for every element that passes.
  const options = { preload: false, resultTypes: ['violations'] };
  const { violations } = await new AxeBuilder({ page }).setLegacyMode().options(options).analyze();
  expect(
    violations.map(({ id, nodes }) => `${id} in ${nodes[0].html}`),
    message,
  ).toEqual([]);
}

/** On a phone, only the copy of a file's first rows may scroll sideways. */
function cutTables(page) {
  return page
    .locator('.table-scroll:not(.sheet)')
    .evaluateAll(boxes =>
      boxes.filter(box => innerWidth < 760 && box.scrollWidth > box.clientWidth).map(box => box.firstChild.ariaLabel),
    );
}
