// Opens a page of the console, and waits until it shows a text.
import { createRequire } from 'node:module';

const { chromium } = createRequire(new URL('../../../src/Tracker/package.json', import.meta.url))('playwright-core');
const [executablePath, url, text] = process.argv.slice(2);

// The page may show only today, so use a zone in which midnight isn't near.
const timezoneId = [23, 0].includes(new Date().getUTCHours()) ? 'Asia/Shanghai' : 'UTC';

const browser = await chromium.launch({ executablePath, chromiumSandbox: process.getuid() !== 0 });
try {
  const page = await browser.newPage({ timezoneId });
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  await page.getByText(text, { exact: true }).filter({ visible: true }).first().waitFor();
  process.stdout.write(`The page shows ${text}.\n`);
} finally {
  await browser.close();
}
