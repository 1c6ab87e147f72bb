// Serves an HTML file from an origin of its own, and waits until Ingest has accepted a batch from it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';

const { chromium } = createRequire(new URL('../../../src/Tracker/package.json', import.meta.url))('playwright-core');
const [executablePath, file] = process.argv.slice(2);

const server = createServer((_, response) =>
  response.writeHead(200, { 'Content-Type': 'text/html' }).end(readFileSync(file)),
).listen(0, '127.0.0.1');
await once(server, 'listening');

const browser = await chromium.launch({ executablePath, chromiumSandbox: process.getuid() !== 0 });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  const batch = page.waitForResponse(response => response.request().method() === 'POST');
  await page.goto(`http://127.0.0.1:${server.address().port}/page.html`);
  assert.equal((await batch).status(), 200);
} finally {
  await browser.close();
  server.close();
}
