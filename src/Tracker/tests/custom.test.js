// Runs the built files, as a page does.
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { EfficiencyTracker } from '../dist/index.js';
import { pipelineTracker } from '../dist/vue.js';
import { createTracker } from '../dist/xtreme1.js';
import { clock, hide, input, pass, settle, warnings } from './browser.js';
import { accepted, answerWith, problem, requests, reset } from './server.js';

// The tracker then uses localStorage, which is quick to fill.
globalThis.indexedDB = undefined;
const OPTIONS = { apiUrl: 'https://ingest.example', userId: 'ada', projectId: 'streets', tool: 'pc', taskId: 't-1' };
const tracker = EfficiencyTracker.getInstance(OPTIONS);

async function sent(type = 'custom') {
  await tracker.flush();
  return [...accepted.values()].filter(event => event.event_type === type);
}
const sentData = async type => (await sent(type)).map(event => event.data);

beforeEach(async () => {
  tracker.configure({ beforeSend: undefined, deny: undefined, sampleRate: 0 });
  tracker.stop();
  await settle();
  reset();
  warnings.length = 0;
  input();
});

test('A custom event has its name and its fields as given, whatever they mean elsewhere', async () => {
  const fields = { duration: '5 s', action: 'heartbeat', type: 'start', taskId: 9, success: null, points: [1] };
  const names = ['lidar_frame_loaded', 'annotation_created', 'annotation_create', 'error', '点云'];
  for (const name of names) tracker.trackCustom(name, Object.freeze(fields));
  assert.deepEqual(
    (await sent()).map(event => [event.task_id, event.data]),
    names.map(name => ['t-1', { ...fields, name }]),
  );
  assert.deepEqual(warnings, []);
});

test('An event that cannot be serialized is counted as dropped, by the page and by the server', async t => {
  const drops = [];
  t.after(tracker.on('drop', drop => drops.push(drop.count)));
  const before = tracker.getStats().dropped;
  const [object, list] = [{}, []];
  object.self = object;
  list.push(list);
  for (const field of [object, list, 1n, 'x'.repeat(1_000_000), 1]) tracker.trackCustom('x', { field });
  assert.deepEqual(await sentData(), [{ name: 'x', field: 1 }]);
  assert.deepEqual([drops, tracker.getStats().dropped - before], [[1, 1, 1, 1], 4]);
  assert.equal(requests.at(-1).body.metadata.dropped, 4);
});

test('A field called name is ignored with one warning', async () => {
  for (const name of ['a', 'b']) tracker.trackCustom('opened', { name, annotationType: name });
  assert.deepEqual(
    (await sentData()).map(data => data.name),
    ['opened', 'opened'],
  );
  assert.equal(warnings.length, 1);
});

test("trackEvent('custom') is an interaction", async () => {
  tracker.trackEvent('custom', { name: 'mine' });
  assert.deepEqual(await sentData('user_interaction'), [{ action: 'custom', name: 'mine' }]);
});

test('Custom events cause no heartbeat and do not end idle time', async () => {
  tracker.start().startTimer('work');
  for (let i = 0; i < 6; i++) {
    clock.tick(30_000);
    tracker.trackCustom('tick');
  }
  assert.deepEqual(tracker.endTimer('work'), { duration: 0, idleMs: 180_000 });
  tracker.stop();
  assert.equal((await sent()).length, 6);
  assert.deepEqual(await sent('user_interaction'), []);
});

test('A custom event belongs to the session and does not extend it', async () => {
  tracker.trackEvent('zoomed');
  clock.tick(20 * 60_000);
  tracker.trackCustom('tick');
  clock.tick(20 * 60_000);
  tracker.trackEvent('zoomed');
  const [before, after] = await sent('user_interaction');
  assert.equal((await sent())[0].session_id, before.session_id);
  assert.notEqual(after.session_id, before.session_id);
});

test("deny spares only a custom event's own name, also after beforeSend copied the event", async () => {
  tracker.configure({
    deny: ['name', 'path'],
    beforeSend: event => event.data.name !== 'secret' && structuredClone(event),
  });
  tracker.trackCustom('secret');
  tracker.trackCustom('opened', { name: 'Ada', path: '/a', data: { name: 'Ada', size: 1 } });
  tracker.trackEvent('custom', { name: 'Ada' });
  assert.deepEqual(await sentData(), [{ name: 'opened', data: { size: 1 } }]);
  assert.deepEqual(await sentData('user_interaction'), [{ action: 'custom' }]);
});

test('Opting out discards waiting custom events and records no more', async () => {
  tracker.trackCustom('before');
  tracker.optOut();
  tracker.trackCustom('after');
  await settle();
  tracker.optIn();
  assert.deepEqual(await sent(), []);
});

test('Fields that cannot be sent are reported and never thrown', async t => {
  const errors = [];
  t.after(tracker.on('error', error => errors.push(error)));
  const circle = {};
  circle.self = circle;
  const unreadable = new Proxy({}, { ownKeys: () => assert.fail('unreadable') });
  for (const fields of [circle, unreadable, { n: 1n }, { text: 'x'.repeat(600_000) }])
    tracker.trackCustom('bad', fields);
  tracker.trackCustom('good', null);
  assert.deepEqual(await sentData(), [{ name: 'good' }]);
  assert.equal(errors.length, 4);
});

test('A flood during an outage displaces only custom events, which are counted', async () => {
  answerWith(() => problem(503, 'unavailable'));
  const before = tracker.getStats().dropped;
  for (let i = 0; i < 100; i++) tracker.trackEvent('annotation_created', { type: 'box' });
  for (let i = 0; i < 400; i++) tracker.trackCustom('tick', { text: 'x'.repeat(5_000) });
  await tracker.flush();
  await settle();
  reset();
  const dropped = tracker.getStats().dropped - before;
  assert.ok(dropped);
  assert.equal((await sent('annotation')).length, 100);
  assert.equal((await sent()).length, 400 - dropped);
  assert.ok(requests.reduce((sum, { body }) => sum + body.metadata.dropped, 0) >= dropped);
});

test('A closing page sends other events first, and custom events in the rest of 64 KB', async () => {
  for (let i = 0; i < 100; i++) tracker.trackCustom('tick', { text: 'x'.repeat(1_000) });
  for (let i = 0; i < 30; i++) tracker.trackEvent('zoomed', { text: 'x'.repeat(1_000) });
  hide(true);
  assert.deepEqual(
    requests.map(({ body, init }) => [body.events[0].event_type, init.keepalive]),
    [
      ['user_interaction', true],
      ['custom', true],
    ],
  );
  assert.equal(requests[0].body.events.length, 30);
  assert.ok(requests[0].init.body.length + requests[1].init.body.length <= 64 * 1024);
  hide(false);
  assert.equal((await sent()).length, 100);
});

test('Vue and the Xtreme1 adapter have the method, and a paused adapter records nothing', async () => {
  const app = { provide: () => undefined, config: { globalProperties: {} } };
  pipelineTracker.install(app, OPTIONS);
  app.config.globalProperties.$tracker.trackCustom('vue');
  const adapter = createTracker({ config: OPTIONS });
  adapter.trackCustom('xtreme1', { points: 1 });
  adapter.pause();
  adapter.trackCustom('paused');
  assert.deepEqual(await sentData(), [{ name: 'vue' }, { name: 'xtreme1', points: 1 }]);
});

test('The script build sends custom events without a flush', async () => {
  await import('../dist/tracker.js');
  delete globalThis[Symbol.for('pipeline-tracker')];
  globalThis.PipelineTracker.EfficiencyTracker.getInstance({ ...OPTIONS, queue: 'script' }).trackCustom('script');
  await pass(6_000);
  assert.deepEqual(
    [...accepted.values()].map(event => event.data),
    [{ name: 'script' }],
  );
});

test('While the page is open, custom events leave the keepalive limit to other events', async () => {
  tracker.trackCustom('tick');
  await tracker.flush();
  assert.equal(requests.at(-1).init.keepalive, false);
});
