// Runs the built files. Each visit is a new page of the same origin.
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { IDBFactory } from 'fake-indexeddb';
import { newId } from '#src/ids.js';
import { IndexedDbLog } from '#src/indexedDbLog.js';
import { EfficiencyTracker } from '../dist/index.js';
import { clock, input, settle, warnings } from './browser.js';
import { answerWith, json, problem, requests, reset } from './server.js';

const keyOf = digit => `plk_${digit.repeat(12)}_${'secret'.repeat(7)}x`;
const [ACME, ROTATED, OTHER] = ['a', 'b', 'c'].map(keyOf);
const A = { apiUrl: 'https://tool.example/app', apiKey: ACME, userId: 'ada', projectId: 'streets', tool: 'image' };

/** Accepted events, as `host key name`. */
let arrived;
let failure;

function visit(options) {
  const tracker = new EfficiencyTracker();
  tracker.configure({ ...A, ...options });
  return tracker;
}

/** Tracks one event of work and one custom event, and tries to send everything. */
async function work(tracker, name) {
  tracker.trackEvent(name);
  tracker.trackCustom(name);
  await tracker.flush();
  await settle();
  await tracker.flush();
}

async function leaveUnsent(options, name = 'left') {
  failure = problem.bind(null, 503, 'unavailable');
  const tracker = visit(options);
  await work(tracker, name);
  failure = undefined;
  return tracker;
}

const of = name => arrived.filter(event => event.name === name).map(({ to }) => to);
const twice = (key, host = 'tool.example') => Array(2).fill(`${host} ${key}`);

beforeEach(() => {
  globalThis.indexedDB = new IDBFactory();
  globalThis.localStorage = {};
  // The pages of earlier tests must not retry.
  clock.reset();
  reset();
  arrived = [];
  answerWith(({ url, body }) => {
    if (failure) return failure();
    const key = url.searchParams.get('api_key');
    for (const { data } of body.events) arrived.push({ name: data.name ?? data.action, to: `${url.host} ${key}` });
    const others = url.searchParams.get('other_keys')?.split(',');
    const same_tenant_keys = others?.filter(id => key === ROTATED && ACME.includes(id));
    return json(200, { status: 'success', results: [], same_tenant_keys });
  });
});

for (const [what, options] of [
  ['server', { apiUrl: 'https://other.example/app', apiKey: ACME }],
  ['path', { apiUrl: 'https://tool.example/other', apiKey: ACME }],
  ['tenant', { apiKey: OTHER }],
  ["proxy's key", { apiKey: 'key-b' }],
  ['key, which is none', { apiKey: undefined }],
  ['queue', { queue: 'other' }],
]) {
  test(`A page with another ${what} leaves unsent events to their own destination`, async () => {
    await leaveUnsent();
    await work(visit(options), 'new');
    assert.deepEqual([of('left'), of('new').length], [[], 2]);
    await visit().flush();
    assert.deepEqual(of('left'), twice(ACME));
  });

  test(`A page that changes to another ${what} sends earlier events to the earlier one`, async () => {
    const tracker = await leaveUnsent();
    tracker.start();
    input();
    tracker.trackEvent('left');
    tracker.configure(options);
    await work(tracker, 'new');
    tracker.stop();
    assert.deepEqual(new Set([...of('left'), ...of('heartbeat')]), new Set(twice(ACME)));
    assert.deepEqual([of('left').length, of('heartbeat').length], [3, 1]);
    const { apiUrl, apiKey } = { ...A, ...options };
    assert.deepEqual(of('new'), twice(apiKey ?? null, new URL(apiUrl).host));
  });
}

test("Another server doesn't get the key of the first", async () => {
  const tracker = visit();
  tracker.configure({ apiUrl: 'https://other.example' });
  await work(tracker, 'new');
  assert.deepEqual(of('new'), twice(null, 'other.example'));
});

test('After an invalid apiUrl, nothing goes to the earlier server', async () => {
  const tracker = visit();
  tracker.configure({ apiUrl: 'https://' });
  await work(tracker, 'new');
  assert.deepEqual(arrived, []);
  assert.match(warnings.at(-1), /without apiUrl/);
});

for (const apiUrl of [
  '/app/',
  '.',
  'api/v1',
  '/app/api/v1/events',
  'HTTPS://Tool.example:443/app/api/v1/events/batch/',
])
  test(`${apiUrl} is the same destination`, async () => {
    await leaveUnsent();
    await visit({ apiUrl }).flush();
    assert.deepEqual(of('left'), twice(ACME));
  });

test("A rotated key takes over its predecessor's events once the server has confirmed the tenant", async () => {
  await leaveUnsent();
  await leaveUnsent({ apiKey: OTHER }, 'foreign');
  await work(visit({ apiKey: ROTATED }), 'new');
  assert.equal(requests.at(-1).url.searchParams.has('other_keys'), false);
  await visit().flush();
  assert.deepEqual([of('left'), of('foreign')], [twice(ROTATED), []]);
});

test("With a named queue, a proxy's key can change", async () => {
  await leaveUnsent({ queue: 'mine', apiKey: 'monday' });
  await visit({ queue: 'mine', apiKey: 'tuesday' }).flush();
  assert.deepEqual(of('left'), twice('tuesday'));
});

test('No key is stored', async () => {
  await leaveUnsent();
  await leaveUnsent({ apiKey: 'secret-of-the-proxy' });
  assert.doesNotMatch(JSON.stringify([localStorage, await indexedDB.databases()]), /secret/);
});

test("Opting out discards the user's events in the queues of other destinations", async () => {
  await leaveUnsent();
  await leaveUnsent({ userId: 'bo' }, 'kept');
  const tracker = visit({ apiUrl: 'https://other.example' });
  tracker.optOut();
  await settle();
  tracker.optIn();
  await visit().flush();
  assert.deepEqual([of('left'), of('kept')], [[], twice(ACME)]);
});

for (const queue of [undefined, 'named'])
  test(`A page takes its own events from the queue that 0.5.0 shared, once (queue: ${queue})`, async () => {
    const entry = (name, more) => {
      const id = newId();
      const event = { event_id: id, user_id: 'ada', project_id: 'streets', tool: 'image', ...more, data: { name } };
      return { id, text: JSON.stringify(event) };
    };
    const others = { tool: { tool: 'lidar' }, project: { project_id: 'parks' }, user: { user_id: 'bo' } };
    others.unnamed = { tool: undefined, project_id: 'lakes' };
    const foreign = Object.entries(others).map(([name, more]) => entry(name, more));
    await new IndexedDbLog(`pipeline-tracker ${queue ?? ''}`).put([entry('own'), ...foreign]);
    const custom = entry('own');
    localStorage[`pipeline-tracker custom:${queue ?? ''} ${custom.id}`] = custom.text;

    await visit({ queue }).flush();
    await visit({ queue, apiKey: OTHER }).flush();
    assert.deepEqual([of('own'), of('project'), arrived.length], [twice(ACME), [twice(ACME)[0]], 3]);
    await visit({ queue, apiKey: OTHER, tool: undefined }).flush();
    assert.equal(arrived.length, 3);
    await visit({ queue, apiKey: OTHER, tool: undefined, projectId: 'lakes' }).flush();
    assert.deepEqual([of('unnamed'), arrived.length], [[`tool.example ${OTHER}`], 4]);
  });

test('Events wait for a year', async () => {
  await leaveUnsent();
  clock.setSystemTime(Date.now() + 365 * 24 * 3_600_000);
  await visit().flush();
  assert.deepEqual(of('left'), twice(ACME));
});

for (const status of [400, 401, 403, 415, 422])
  test(`Events are kept if Ingest rejects the request with ${status}`, async () => {
    failure = () => problem(status, 'not_this_request');
    const tracker = visit();
    await work(tracker, 'left');
    failure = undefined;
    await tracker.flush();
    assert.deepEqual(of('left'), twice(ACME));
  });
