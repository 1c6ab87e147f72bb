// Saves pictures of pages of the console at $INGEST_URL, signed in with $PIPELINE_API_KEY if it is set.
// usage: node tools/screenshot.js [--dark] [--phone] [--viewport] [--language TAG] [--click BUTTON]…
//        PAGE FILE.png [PAGE FILE.png …]
import { parseArgs } from 'node:util';
import { chromium } from '@playwright/test';

const flag = { type: 'boolean' };
const { values, positionals } = parseArgs({
  options: {
    dark: flag,
    phone: flag,
    viewport: flag,
    language: { type: 'string', default: 'en' },
    click: { type: 'string', multiple: true, default: [] },
  },
  allowPositionals: true,
});

const browser = await chromium.launch({ executablePath: process.env.PIPELINE_CHROMIUM ?? '/usr/bin/chromium' });
const page = await browser.newPage({
  locale: values.language,
  colorScheme: values.dark ? 'dark' : 'light',
  viewport: values.phone ? { width: 375, height: 812 } : { width: 1366, height: 850 },
});
page.setDefaultTimeout(120_000);
page.on('pageerror', error => console.error(error));
await page.addInitScript(key => key && sessionStorage.setItem('pipeline.key', key), process.env.PIPELINE_API_KEY);
const loaded = () => page.locator('body:has(h1):not(:has([aria-busy=true]))').waitFor();
for (let i = 0; i < positionals.length; i += 2) {
  await page.goto(`${process.env.INGEST_URL}/console/${positionals[i]}`);
  await loaded();
  for (const name of values.click) {
    await page.getByRole('button', { name, exact: true }).click();
    await loaded();
  }
  await page.mouse.move(0, 0);
  await page.evaluate(() => document.fonts.ready);
  await page.screenshot({ path: positionals[i + 1], fullPage: !values.viewport });
}
await browser.close();
