// Prints how long pages of the console at $INGEST_URL take to draw their first numbers, with an empty browser cache.
// usage: node tools/timing.js PAGE…
import { chromium } from '@playwright/test';

const RUNS = 7;

const browser = await chromium.launch({ executablePath: process.env.PIPELINE_CHROMIUM ?? '/usr/bin/chromium' });
for (const path of process.argv.slice(2)) {
  const times = [];
  for (let run = 0; run < RUNS; run++) {
    const page = await browser.newPage();
    await page.addInitScript(recordFirstNumbers, process.env.PIPELINE_API_KEY);
    await page.goto(`${process.env.INGEST_URL}/console/${path}`);
    times.push(Math.round(await page.evaluate(() => window.firstNumbers)));
    await page.locator('body:not(:has([aria-busy=true]))').waitFor();
    await page.close();
  }
  const sorted = times.toSorted((a, b) => a - b);
  console.log(`${path}: median ${sorted[RUNS >> 1]} ms, in order ${times.join(', ')}`);
}
await browser.close();

function recordFirstNumbers(key) {
  if (key) sessionStorage.setItem('pipeline.key', key);
  window.firstNumbers = new Promise(resolve => {
    const check = () =>
      document.querySelector('.stat-value, td.number') && requestAnimationFrame(() => resolve(performance.now()));
    new MutationObserver(check).observe(document, { childList: true, subtree: true });
  });
}
