// Runs the built files, so that it also notices a member that the build must not shorten.
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { createTracker, destroyGlobalTracker, EfficiencyTracker, getGlobalTracker } from '../dist/xtreme1.js';
import { clock, input, warnings } from './browser.js';
import { accepted, answerWith, requests, reset, verdicts } from './server.js';

const config = {
  apiEndpoint: 'https://ingest.example/efficiency/api/v1',
  userId: 'ada',
  projectId: 'streets',
  taskId: 't-1',
  toolType: 'image-tool',
  batchSize: 50,
};
let tracker;
let errors;

async function sent() {
  await tracker.forceFlush();
  return [...accepted.values()].map(event => [event.event_type, event.data]);
}

beforeEach(() => {
  reset();
  errors = [];
  tracker = createTracker({ config, onError: error => errors.push(error.message) });
  input();
});
afterEach(destroyGlobalTracker);

test('The configuration of the SDK names the server, the user and the tool', async () => {
  tracker.trackInteraction('click');
  await sent();
  const [{ url, body }] = requests;
  const [{ user_id, project_id, task_id, tool }] = body.events;
  assert.equal(url.pathname, '/efficiency/api/v1/events/batch');
  assert.deepEqual([user_id, project_id, task_id, tool], ['ada', 'streets', 't-1', 'image-tool']);
  assert.equal(getGlobalTracker(), tracker);
  assert.equal(EfficiencyTracker.getInstance(), tracker);
});

const box = { annotationType: 'cuboid', duration: 5_000 };
const done = { type: 'complete', ...box, success: true };
const tool = { tool: 'image-tool', success: true };
const unknown = { duration: 0, durationUnknown: true };
const metadata = { objectId: 'o-1' };

for (const [method, given, type, data] of [
  ['trackAnnotation', ['complete', box], 'annotation', done],
  ['trackAnnotation', ['complete', { type: 'cuboid', duration: 5_000 }], 'annotation', done],
  ['trackAnnotation', [{ type: 'annotation', action: 'complete', ...box }], 'annotation', done],
  ['trackAnnotation', [{ type: 'complete', ...box }], 'annotation', done],
  ['trackAnnotation', [{ action: 'complete', ...box, objectId: 'o-2' }], 'annotation', { ...done, objectId: 'o-2' }],
  ['trackAnnotation', ['complete', { ...box, metadata }], 'annotation', { ...done, metadata, objectId: 'o-1' }],
  [
    'trackAnnotation',
    ['complete', { ...box, metadata: { ...metadata, textContent: 'private' } }],
    'annotation',
    { ...done, metadata, objectId: 'o-1' },
  ],
  [
    'trackAnnotation',
    ['delete'],
    'annotation',
    { type: 'delete', annotationType: 'unknown', success: true, ...unknown },
  ],
  ['trackPerformance', ['fps', 55], 'performance', { fps: 55 }],
  [
    'trackPerformance',
    [{ metricName: 'render_time', value: 9, unit: 'ms' }],
    'performance',
    { render_time: 9, unit: 'ms' },
  ],
  ['trackPerformance', ['memory_usage', 512 * 2 ** 20, 'mb'], 'performance', { memory_usage: 512, unit: 'mb' }],
  ['trackPerformance', ['memory_usage', 512, 'mb'], 'performance', { memory_usage: 512, unit: 'mb' }],
  [
    'trackUserInteraction',
    [{ action: 'keyboard', element: 'text_editor', keyCode: 'KeyA', metadata: { newText: 'private' } }],
    'user_interaction',
    { action: 'keyboard', element: 'text_editor' },
  ],
  [
    'trackUserInteraction',
    ['click', { position: { x: 1, y: 2 } }],
    'user_interaction',
    { action: 'click', coordinates: { x: 1, y: 2 } },
  ],
  [
    'trackToolEfficiency',
    [{ toolAction: 'annotation_save', duration: 80, success: false, metadata: { fileName: 'private' } }],
    'tool_efficiency',
    { ...tool, action: 'annotation_save', duration: 80, success: false },
  ],
  [
    'trackToolEfficiency',
    [{ toolAction: 'image_load', startTime: 1_000, endTime: 1_300 }],
    'tool_efficiency',
    { ...tool, action: 'image_load', duration: 300 },
  ],
  ['trackToolEfficiency', ['tool_switch'], 'tool_efficiency', { ...tool, action: 'tool_switch', ...unknown }],
  ['trackTaskStatus', ['submitted', { timeSpent: 9 }], 'task_status', { type: 'submit', taskId: 't-1', duration: 9 }],
  ['trackTaskStatus', [{ status: 'reviewed' }], 'task_status', { type: 'reviewed', taskId: 't-1' }],
  ['trackTaskStatus', [{ type: 'task_status', status: 'started' }], 'task_status', { type: 'start', taskId: 't-1' }],
  ['trackBackendComputation', [{ status: 'complete' }], 'backend_computation', { status: 'complete' }],
])
  test(`${method}(${JSON.stringify(given)}) becomes an event of the contract`, async () => {
    tracker[method](...given);
    assert.deepEqual(await sent(), [[type, data]]);
  });

test('An error keeps its type and severity, and its stack stays in the page', async () => {
  tracker.trackError({ errorType: 'network', message: 'timed out', stack: 'at a.js:1:2', severity: 'high' });
  const [[type, { fingerprint, ...data }]] = await sent();
  assert.deepEqual([type, data], ['error', { type: 'network', message: 'timed out', severity: 'high' }]);
  assert.match(fingerprint, /^[\da-f]{8}$/);
});

test('Nothing is recorded during a pause or after destroy', async () => {
  tracker.start();
  tracker.start();
  tracker.pause();
  tracker.trackInteraction('paused');
  clock.tick(1_000);
  input();
  tracker.resume();
  tracker.trackInteraction('click');
  await tracker.destroy();
  assert.equal(accepted.size, 5);
  tracker.resume();
  tracker.trackInteraction('destroyed');
  const words = (await sent()).map(([, data]) => data.type ?? data.action);
  assert.deepEqual(words, ['start', 'pause', 'resume', 'click', 'pause']);
  assert.equal(getGlobalTracker(), null);
});

test('A tracker that was never started records nothing during a pause', async () => {
  tracker.pause();
  tracker.trackInteraction('paused');
  assert.deepEqual(await sent(), []);
});

test('Another user keeps the task, as in the SDK', async () => {
  tracker.updateConfig({ userId: 'bo' });
  tracker.trackTaskStatus('completed');
  assert.deepEqual(await sent(), [['task_status', { type: 'complete', taskId: 't-1' }]]);
});

test('A rejected event reaches onError', async () => {
  answerWith(({ body }) => verdicts(body, [{ index: 0, verdict: 'rejected', detail: 'data.action is missing' }]));
  tracker.trackUserInteraction({});
  await sent();
  assert.match(errors.join(), /data\.action is missing/);
});

test('A placeholder id and a bad argument are reported in the console', () => {
  tracker.updateConfig({ userId: 'temp_user_001' });
  assert.match(warnings.at(-1), /temp_user_001/);
  tracker.trackError(null);
  assert.match(warnings.at(-1), /TypeError/);
});
