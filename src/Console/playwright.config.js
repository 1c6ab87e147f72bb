import { defineConfig } from '@playwright/test';

// tests/Console.Tests starts a pipeline and sets these variables. The timeouts only end tests that hang.
export default defineConfig({
  testDir: 'tests',
  outputDir: 'obj/test-results',
  reporter: 'list',
  forbidOnly: true,
  workers: 1,
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    baseURL: process.env.INGEST_URL,
    launchOptions: { executablePath: process.env.PIPELINE_CHROMIUM, args: ['--disable-gpu'] },
    actionTimeout: 60_000,
    timezoneId: 'UTC',
    viewport: { width: 1360, height: 900 },
  },
});
