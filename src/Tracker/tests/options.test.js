import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchUrl } from '#src/options.js';
import './browser.js';

for (const [apiUrl, url] of [
  ['https://ingest.example', 'https://ingest.example/api/v1/events/batch'],
  ['https://ingest.example/', 'https://ingest.example/api/v1/events/batch'],
  ['https://ingest.example/api/v1', 'https://ingest.example/api/v1/events/batch'],
  ['https://ingest.example/api/v1/', 'https://ingest.example/api/v1/events/batch'],
  ['https://ingest.example/api/v1/events', 'https://ingest.example/api/v1/events/batch'],
  ['https://ingest.example/api/v1/events/batch', 'https://ingest.example/api/v1/events/batch'],
  ['https://tool.example/track/events', 'https://tool.example/track/events/batch'],
  ['/api/v1', 'https://tool.example/api/v1/events/batch'],
  ['/', 'https://tool.example/api/v1/events/batch'],
])
  test(`${apiUrl} sends to ${url}`, () => assert.equal(batchUrl(apiUrl), url));
