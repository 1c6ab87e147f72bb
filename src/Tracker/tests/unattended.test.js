// Runs the built files, as a page does.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { beforeEach, test } from 'node:test';
import { attach } from '../dist/editors.js';
import { EfficiencyTracker } from '../dist/index.js';
import { createTracker } from '../dist/xtreme1.js';
import { clock, hide, input, settle } from './browser.js';
import { accepted, reset } from './server.js';

const OPTIONS = { apiUrl: 'https://ingest.example', userId: 'ada', projectId: 'streets', taskId: 't', sampleRate: 0 };
const tracker = EfficiencyTracker.getInstance(OPTIONS);

async function sent() {
  await tracker.flush();
  return [...accepted.values()];
}
const marks = async () => (await sent()).map(event => event.data.unattended);

beforeEach(async () => {
  tracker.configure({ beforeSend: undefined, deny: undefined });
  tracker.stop();
  await settle();
  clock.tick(3_600_000);
  reset();
});

for (const type of ['pointerdown', 'pointermove', 'touchmove', 'keydown', 'wheel'])
  test(`An interaction is marked unless ${type} came within 60 s before it, also without start`, async () => {
    tracker.trackEvent('zoomed');
    input(type);
    clock.tick(60_000);
    tracker.trackEvent('zoomed');
    clock.tick(1);
    tracker.trackEvent('zoomed');
    assert.deepEqual(await marks(), [true, undefined, true]);
    assert.ok((await sent()).every(event => event.event_type === 'user_interaction'));
  });

test('Events that a script dispatches are no input, and cause no heartbeat', async () => {
  tracker.start();
  clock.tick(1_000);
  dispatchEvent(new Event('keydown'));
  tracker.trackEvent('zoomed');
  tracker.stop();
  assert.deepEqual(await marks(), [true]);
});

test('Every way to record an interaction or an action of the tool is marked, and other events are not', async () => {
  const editor = new EventEmitter();
  attach(editor, { polled: ['polled', () => ({})] });
  editor.emit('polled');
  tracker.trackEvent('user_interaction', { action: 'heartbeat', duration: 60_000 });
  tracker.trackEvent('saved', { duration: 5 });
  const adapter = createTracker({ config: {} });
  adapter.trackInteraction('click');
  adapter.trackToolEfficiency('annotation_save');
  tracker.start();
  hide(false);
  tracker.trackEvent('annotation_created', { type: 'box' });
  tracker.trackEvent('task_submitted');
  tracker.trackCustom('tick');
  const events = (await sent()).toSorted((a, b) => a.event_id.localeCompare(b.event_id));
  assert.deepEqual(
    events.map(event => event.data.unattended),
    [...Array(6).fill(true), undefined, undefined, undefined],
  );
});

test('An event that is tracked later is judged by the time when it ended', async () => {
  const start = Date.now();
  input();
  clock.tick(600_000);
  input();
  for (const ms of [-1, 30_000, 300_000, 900_000]) tracker.trackEvent('zoomed', {}, start + ms);
  assert.deepEqual(await marks(), [true, undefined, true, true]);
});

test('A heartbeat is not marked, even if the computer slept before it was recorded', async () => {
  tracker.start();
  clock.tick(5_000);
  input();
  clock.setSystemTime(Date.now() + 600_000);
  tracker.stop();
  assert.deepEqual(
    (await sent()).map(event => event.data),
    [{ action: 'heartbeat', duration: 5_000 }],
  );
});

test('Neither the data, beforeSend nor deny removes the mark', async () => {
  tracker.trackEvent('zoomed', { unattended: false });
  tracker.trackEvent('zoomed', { toJSON: () => ({ action: 'zoomed' }) });
  tracker.configure({ beforeSend: event => ({ ...event, data: Object.freeze({ action: event.data.action }) }) });
  tracker.trackEvent('zoomed');
  tracker.configure({ beforeSend: undefined, deny: ['unattended', 'secret'] });
  tracker.trackEvent('zoomed', { secret: 1 });
  assert.deepEqual(
    (await sent()).map(event => event.data),
    Array(4).fill({ action: 'zoomed', unattended: true }),
  );
});

test('Marked events end no idle time and extend no session', async () => {
  input();
  tracker.trackEvent('zoomed');
  tracker.start().startTimer('work');
  for (let i = 0; i < 2; i++) {
    clock.tick(14 * 60_000);
    tracker.trackEvent('polled');
  }
  assert.equal(tracker.endTimer('work').duration, 0);
  tracker.stop();
  clock.tick(14 * 60_000);
  input();
  tracker.trackEvent('zoomed');
  const events = await sent();
  assert.equal(events.length, 4);
  assert.notEqual(events[3].session_id, events[0].session_id);
});
