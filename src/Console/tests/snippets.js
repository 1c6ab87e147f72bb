// Runs the snippets that the console offers for a first event, as a developer would.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { button, expect } from './support.js';

export const WAITING = 'Waiting for your first event…';

const run = promisify(execFile);
const shell = code => run('bash', ['-o', 'pipefail', '-c', code]);

/** Serves the page from an origin of its own, which Ingest doesn't allow. */
async function openInBrowser(html, page, hasArrived) {
  const server = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(html));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const context = await page.context().browser().newContext();
  try {
    await (await context.newPage()).goto(`http://127.0.0.1:${server.address().port}`);
    await hasArrived();
  } finally {
    await context.close();
    server.close();
  }
}

const RUNNERS = {
  Browser: openInBrowser,
  curl: shell,
  Kafka: shell,
  Python: code => run('python3', ['-B', '-c', code], { env: { ...process.env, PYTHONPATH: '../../python/client' } }),
};

export const chart = page => page.getByRole('img', { name: 'first_event over time' });

export function hasKcat() {
  return shell('command -v kcat').then(Boolean, () => false);
}

/** Returns what the Copy button puts on the clipboard. */
export async function copySnippet(page, sender) {
  await page.context().grantPermissions(['clipboard-read']);
  await button(page, sender).click();
  await page.getByRole('button', { name: /^Cop(y|ied)$/ }).click();
  return page.evaluate(() => navigator.clipboard.readText());
}

/** Fills in the placeholders, runs the snippet, and waits until the open page shows the chart by itself. */
export async function runSnippet(page, sender, placeholders) {
  await expect(page.getByText(WAITING)).toBeVisible();
  let code = await copySnippet(page, sender);
  for (const [placeholder, value] of Object.entries(placeholders)) {
    expect(code).toContain(placeholder);
    code = code.replace(placeholder, value);
  }
  const hasArrived = () => expect(chart(page)).toBeVisible();
  await RUNNERS[sender](code, page, hasArrived);
  await hasArrived();
}
