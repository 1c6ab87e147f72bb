import assert from 'node:assert/strict';
import { test } from 'node:test';
import './browser.js';
import { decide, read, retryAfterMs } from '#src/answer.js';
import { json, problem } from './server.js';

const rejected = [{ index: 0, verdict: 'rejected', reason: 'missing_field', detail: 'duration is required.' }];
const html = status => new Response('<form>Sign in</form>', { status, headers: { 'Content-Type': 'text/html' } });

const TABLE = [
  ['200 of the server', () => json(200, { status: 'success', results: [] }), 'verdicts'],
  ['200 with events that were not accepted', () => json(200, { status: 'partial', results: rejected }), 'verdicts'],
  ['200 of a login page', () => html(200), 'odd'],
  ['200 of another API', () => json(200, { results: [] }), 'odd'],
  ['400 of the server', () => problem(400, 'malformed_json'), 'odd'],
  ['400 of a proxy', () => html(400), 'odd'],
  ['401 for a key that was changed', () => json(401, { error: 'unauthorized' }), 'odd'],
  ['403 of the server', () => problem(403, 'forbidden'), 'odd'],
  ['404 of a proxy in mid-deployment', () => html(404), 'odd'],
  ['408 of the server', () => problem(408, 'slow_body'), 'retry'],
  ['413 of the server', () => problem(413, 'too_large'), 'halve'],
  ['413 of a proxy', () => html(413), 'halve'],
  ['415 of the server', () => problem(415, 'unsupported_media_type'), 'odd'],
  ['415 of a proxy', () => html(415), 'odd'],
  ['422 with verdicts', () => problem(422, 'nothing_valid', { results: rejected }), 'verdicts'],
  ['422 without', () => problem(422, 'empty_batch'), 'odd'],
  ['422 of another API', () => json(422, { detail: [] }), 'odd'],
  ['425', () => html(425), 'retry'],
  ['429', () => html(429), 'retry'],
  ['500', () => html(500), 'retry'],
  ['502 of a proxy', () => html(502), 'retry'],
  ['503 with verdicts', () => problem(503, 'broker_unavailable', { results: [] }), 'retry'],
];

for (const [name, answer, decision] of TABLE)
  test(`${name}: ${decision}`, async () => assert.equal(decide(await read(answer()), 20), decision));

test('No answer: retry', () => assert.equal(decide({ status: 0, retryAfterMs: 0 }, 20), 'retry'));

test('413 for a single event drops it only if the server says so', async () => {
  assert.equal(decide(await read(problem(413, 'too_large')), 1), 'drop');
  assert.equal(decide(await read(html(413)), 1), 'odd');
});

test('Retry-After is a number of seconds or a date', () => {
  const wait = headers => retryAfterMs(new Headers(headers));
  assert.equal(wait({ 'Retry-After': '120' }), 120_000);
  assert.equal(wait({}), 0);
  assert.equal(wait({ 'Retry-After': 'soon' }), 0);
  // A date has whole seconds, and so has the clock here.
  const in30s = new Date(Date.now() + 30_000).toUTCString();
  assert.ok(Math.abs(wait({ 'Retry-After': in30s }) - 30_000) <= 1_000);
  assert.equal(wait({ 'Retry-After': 'Thu, 10 Dec 2020 10:00:00 GMT' }), 0);
});

test('A date counts from the clock of who answers, if the page may see it', () => {
  const headers = { Date: 'Thu, 10 Dec 2026 11:00:00 GMT', 'Retry-After': 'Thu, 10 Dec 2026 11:00:20 GMT' };
  assert.equal(retryAfterMs(new Headers(headers)), 20_000);
});

test('A wrong clock silences a page for ten minutes at most', () =>
  assert.equal(retryAfterMs(new Headers({ 'Retry-After': 'Thu, 10 Dec 2099 10:00:00 GMT' })), 600_000));
