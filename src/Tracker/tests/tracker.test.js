import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { EfficiencyTracker } from '#src/tracker.js';
import { clock, hide, input, pass, settle, warnings } from './browser.js';
import { accepted, answerWith, requests, reset } from './server.js';

const OPTIONS = { apiUrl: 'https://ingest.example', userId: 'ada', projectId: 'streets', tool: 'image-tool' };
const get = more => EfficiencyTracker.getInstance({ ...OPTIONS, ...more });

/** Events that the server has after a flush, without what they share. */
async function sent(tracker) {
  await tracker.flush();
  return [...accepted.values()];
}

/** Those of events and opt-outs. */
const storedKeys = () => Object.keys(localStorage).filter(key => key.startsWith('pipeline-tracker '));

beforeEach(async () => {
  const tracker = get({ taskId: undefined, beforeSend: undefined, deny: undefined });
  tracker.optIn();
  tracker.stop();
  await settle();
  reset();
  input();
});

test('The same identity is the same instance', () => assert.equal(get(), get()));

test('Another user goes on in the same instance, and what was tracked before stays with the first', async () => {
  const tracker = get({ taskId: 't-1' });
  tracker.trackEvent('zoomed');
  assert.equal(get({ userId: 'bo' }), tracker);
  await settle();
  assert.equal(accepted.size, 1);
  tracker.trackEvent('zoomed');
  const [first, second] = await sent(tracker);
  assert.deepEqual([first.user_id, first.task_id], ['ada', 't-1']);
  assert.deepEqual([second.user_id, second.task_id], ['bo', undefined]);
  assert.notEqual(first.session_id, second.session_id);
});

test('A task that is named before the login is that of whoever logs in', async () => {
  get({ userId: '', taskId: 7 }).identify('ada');
  const tracker = get();
  tracker.trackTask({ type: 'submit' });
  assert.equal((await sent(tracker))[0].data.taskId, 7);
  tracker.identify('');
  tracker.identify('bo');
  tracker.trackEvent('zoomed');
  assert.equal((await sent(tracker))[1].task_id, undefined);
});

test('An event has everything that the contract requires', async () => {
  const tracker = get({ taskId: 7 });
  tracker.trackEvent('annotation_created', { type: 'cuboid', duration: 5000 });
  const [event] = await sent(tracker);
  const { event_id, session_id, ...rest } = event;
  assert.ok(event_id && session_id);
  assert.deepEqual(rest, {
    event_type: 'annotation',
    timestamp: new Date().toISOString(),
    user_id: 'ada',
    project_id: 'streets',
    task_id: '7',
    tool: 'image-tool',
    data: { type: 'create', annotationType: 'cuboid', duration: 5000, success: true },
  });
});

test('A duration that is missing or not a number of ms is sent as unknown', async () => {
  const tracker = get();
  const durations = [undefined, null, '5 s', '', true, -1, Number.NaN, Number.POSITIVE_INFINITY, {}];
  for (const duration of durations) tracker.trackEvent('annotation_created', { type: 'cuboid', duration });
  tracker.trackEvent('saved', { duration: '5 s' });
  tracker.trackEvent('undone');
  assert.deepEqual(
    (await sent(tracker)).map(({ data }) => [data.duration, data.durationUnknown]),
    Array(durations.length + 2).fill([0, true]),
  );
  assert.match(warnings.at(-1), /duration '5 s'/);
});

test('A measured duration is sent as it is, even 0', async () => {
  const tracker = get();
  const durations = [0, 0.25, 1e-7, 5_000, '5000', ' 5e3 '];
  for (const duration of durations) tracker.trackEvent('annotation_created', { type: 'cuboid', duration });
  assert.deepEqual(
    (await sent(tracker)).map(({ data }) => [data.duration, data.durationUnknown]),
    durations.map(duration => [duration, undefined]),
  );
});

test('An invalid optional duration is left out, and its event is kept', async () => {
  const tracker = get({ taskId: 't-1' });
  tracker.trackEvent('task_submitted', { duration: '5 s' });
  tracker.trackEvent('zoomed', { duration: '5 s' });
  assert.deepEqual(
    (await sent(tracker)).map(event => event.data),
    [{ type: 'submit', taskId: 't-1' }, { action: 'zoomed' }],
  );
});

test('A misspelled name is recorded as an interaction, with a warning that has the nearest name', async () => {
  const tracker = get();
  tracker.trackEvent('annotation_create');
  const [event] = await sent(tracker);
  assert.deepEqual([event.event_type, event.data], ['user_interaction', { action: 'annotation_create' }]);
  assert.match(warnings.at(-1), /'annotation_created'/);
});

test('A page that closes itself stores its events before the task ends', async () => {
  const tracker = get();
  for (let i = 0; i < 299; i++) tracker.trackEvent('zoomed');
  close();
  tracker.trackEvent('zoomed');
  await Promise.resolve();
  assert.equal(storedKeys().length, 300);
  while (accepted.size < 300) await settle();
});

test("A page's own variable named close is left alone", t => {
  const wrapped = close;
  t.after(() => Object.assign(globalThis, { close: wrapped }));
  for (const value of [{ tagName: 'BUTTON' }, null]) {
    globalThis.close = value;
    new EfficiencyTracker().configure({ ...OPTIONS, queue: 'unused' });
    assert.equal(close, value);
  }
});

test('The four kinds of event have methods of their own', async () => {
  const tracker = get({ taskId: 't-1' });
  tracker.trackAnnotation({ type: 'save', annotationType: 'box', duration: 10, success: false });
  tracker.trackTask({ type: 'submit' });
  tracker.trackError(new RangeError('too far'), { severity: 'high' });
  tracker.trackPerformance({ fps: 60 });
  const [annotation, task, error, performance] = await sent(tracker);
  assert.deepEqual(annotation.data, { type: 'save', annotationType: 'box', duration: 10, success: false });
  assert.deepEqual(task.data, { type: 'submit', taskId: 't-1' });
  assert.deepEqual([error.event_type, error.data.type, error.data.severity], ['error', 'RangeError', 'high']);
  assert.deepEqual([performance.event_type, performance.data.fps], ['performance', 60]);
});

test('A timer tells how long something took', () => {
  const tracker = get();
  tracker.startTimer('save');
  clock.tick(1_500);
  assert.deepEqual(tracker.endTimer('save'), { duration: 1_500 });
  assert.deepEqual(tracker.endTimer('save'), {});
});

test('A pause that began right before the timer is no work', () => {
  const tracker = get();
  tracker.start();
  input();
  clock.tick(5);
  tracker.startTimer('editor');
  clock.tick(600_000);
  input();
  assert.deepEqual(tracker.endTimer('editor'), { duration: 0, idleMs: 600_000 });
});

test('Of the time without measuring nobody knows the pauses', () => {
  const tracker = get();
  tracker.start();
  clock.tick(30_000);
  input();
  tracker.startTimer('editor');
  tracker.stop();
  clock.tick(600_000);
  tracker.start();
  clock.tick(1_000);
  assert.deepEqual(tracker.endTimer('editor'), { duration: 601_000 });
});

test('A start has no duration, whatever was started before', async () => {
  const tracker = get();
  tracker.trackEvent('annotation_started', { type: 'box' });
  clock.tick(4 * 3_600_000);
  tracker.trackEvent('annotation_started', { type: 'box' });
  clock.tick(2_000);
  tracker.trackEvent('annotation_created', { type: 'box', objectId: 'o-1' });
  const durations = (await sent(tracker)).map(event => event.data.duration);
  assert.deepEqual(durations, [0, 0, 2_000]);
});

test('Work on an object lasts from its start, without the pause', async () => {
  const tracker = get();
  tracker.start();
  input();
  tracker.trackEvent('annotation_started', { type: 'box' });
  clock.tick(20_000);
  input();
  clock.tick(300_000);
  input();
  clock.tick(5_000);
  input();
  tracker.trackEvent('annotation_created', { type: 'box', objectId: 'o-1' });
  await sent(tracker);
  const created = [...accepted.values()].find(event => event.data.type === 'create');
  assert.equal(created.data.duration, 25_000);
  assert.equal(created.data.idleMs, 300_000);
});

test('Heartbeats tell active time at least each minute, and none while nobody works', async () => {
  const tracker = get();
  tracker.start();
  for (let second = 0; second < 180; second++) {
    input();
    await pass(1_000);
  }
  await pass(600_000);
  tracker.stop();
  const beats = (await sent(tracker)).filter(event => event.data.action === 'heartbeat');
  const total = beats.reduce((sum, event) => sum + event.data.duration, 0);
  assert.ok(total >= 178_000 && total <= 180_000, `${total}`);
  assert.ok(beats.every(event => event.data.duration <= 60_000));
  assert.ok(beats.length <= 5);
});

test('A page that is hidden tells its active time and sends all', async () => {
  const tracker = get();
  tracker.start();
  clock.tick(7_000);
  input();
  tracker.trackEvent('zoomed');
  hide(true);
  assert.deepEqual(
    requests[0].body.events.map(event => [event.data.action, event.data.duration]),
    [
      ['zoomed', undefined],
      ['heartbeat', 7_000],
    ],
  );
  clock.tick(30_000);
  hide(false);
  const shown = (await sent(tracker)).find(event => event.data.action === 'page_shown');
  assert.equal(shown.data.hiddenMs, 30_000);
});

test('A page that was opened in the background was hidden since then', async () => {
  const tracker = new EfficiencyTracker();
  tracker.configure(OPTIONS);
  tracker.start();
  clock.tick(5_000);
  input();
  hide(false);
  const [shown] = await sent(tracker);
  tracker.stop();
  assert.deepEqual(shown.data, { action: 'page_shown', hiddenMs: 5_000 });
});

test('Errors of the page are tracked, but not without end', async () => {
  const tracker = get();
  tracker.start();
  for (let i = 0; i < 50; i++) dispatchEvent(Object.assign(new Event('error'), { error: new Error(`no ${i}`) }));
  dispatchEvent(Object.assign(new Event('unhandledrejection'), { reason: new Error('late') }));
  tracker.stop();
  dispatchEvent(Object.assign(new Event('error'), { error: new Error('after the stop') }));
  const errors = (await sent(tracker)).filter(event => event.event_type === 'error');
  assert.equal(errors.length, 10);
});

test('The page decides what leaves it', async () => {
  const tracker = get({
    deny: ['email'],
    beforeSend: event => {
      if (event.data.secret) return false;
      event.data.seen = true;
      return event;
    },
  });
  tracker.trackEvent('zoomed', { secret: 1 });
  tracker.trackEvent('zoomed', { email: 'a@example.com', deep: [{ email: 'b@example.com', n: 1 }] });
  const events = await sent(tracker);
  assert.equal(events.length, 1);
  assert.deepEqual(events[0].data, { action: 'zoomed', deep: [{ n: 1 }], seen: true });
});

test('What never leaves the page is not looked into, and may lead in a circle', async () => {
  let reads = 0;
  const scene = {
    get points() {
      return ++reads;
    },
  };
  const node = { n: 1, scene };
  scene.nodes = [node];
  const tracker = get({ deny: ['scene'] });
  tracker.trackEvent('zoomed', { node });
  const [{ data }] = await sent(tracker);
  assert.deepEqual([data.node, reads], [{ n: 1 }, 0]);

  get({ deny: undefined }).trackEvent('zoomed', { node });
  assert.equal(reads, 1);
  assert.equal((await sent(tracker)).length, 1);
});

test('Neither sees what the other changes afterwards: the page or the tracker', async () => {
  const tracker = get();
  const given = { type: 'cuboid', size: 1, corners: [{ x: 1 }] };
  tracker.trackEvent('annotation_created', given);
  assert.deepEqual(given, { type: 'cuboid', size: 1, corners: [{ x: 1 }] });
  given.size = 2;
  given.corners[0].x = 2;
  const [{ data }] = await sent(tracker);
  assert.deepEqual([data.annotationType, data.size, data.corners], ['cuboid', 1, [{ x: 1 }]]);
});

test('10,000 calls in one task leave most of their work for later, and a page that closes does it at once', async () => {
  let seen = 0;
  const tracker = get({ beforeSend: () => void seen++ });
  for (let i = 0; i < 10_000; i++) tracker.trackEvent('zoomed', { i });
  assert.equal(seen, 0);
  await Promise.resolve();
  assert.ok(seen > 0 && seen < 1_000, `${seen}`);
  assert.equal(tracker.getStats().recorded - seen >= 9_000, true);
  hide(true);
  assert.equal(seen, 10_000);
  assert.ok(requests[0].body.events.length > 100);
  hide(false);
  while (accepted.size < 10_000) await settle();
  assert.deepEqual(new Set([...accepted.values()].map(event => event.data.i)).size, 10_000);
});

test('What is passed wrongly never throws into the page', async () => {
  const tracker = get({
    beforeSend: () => {
      throw new Error('a filter that fails');
    },
  });
  const { recorded } = tracker.getStats();
  const errors = [];
  const end = tracker.on('error', occurrence => errors.push(occurrence.message));
  tracker.trackEvent('zoomed');
  get({ beforeSend: undefined });
  const circle = {};
  circle.self = circle;
  tracker.trackEvent('zoomed', circle);
  tracker.trackEvent('annotation_created', null);
  tracker.trackEvent(undefined, { n: 1n });
  tracker.trackEvent('zoomed', {}, Number.NaN);
  tracker.trackEvent('zoomed', { text: 'x'.repeat(600_000) });
  await settle();
  assert.equal(tracker.getStats().recorded, recorded);
  end();
  assert.equal(errors.length, 6);
  EfficiencyTracker.getInstance(7);
  assert.deepEqual(await sent(tracker), []);
});

test('A failure that cannot be told stops nothing', async () => {
  const thrown = [Object.create(null), Symbol('no'), new Error('nobody can read this')];
  const tracker = get({
    beforeSend: event => {
      if (event.data.action === 'fails') throw thrown[event.data.i];
    },
  });
  const { warn } = console;
  console.warn = () => {
    throw new Error('a console that fails');
  };
  for (const i of thrown.keys()) tracker.trackEvent('fails', { i });
  tracker.trackEvent('zoomed');
  await settle();
  tracker.trackEvent('panned');
  const actions = (await sent(tracker)).map(event => event.data.action);
  console.warn = warn;
  assert.deepEqual(actions, ['zoomed', 'panned']);
});

test('Errors that are tracked because tracking an error failed come to an end', async () => {
  const tracker = get({
    beforeSend: event => {
      if (event.event_type === 'error') throw new Error('a filter that knows no errors');
    },
  });
  let errors = 0;
  const end = tracker.on('error', ({ message }) => {
    if (++errors < 1_000) tracker.trackError(message);
  });
  tracker.trackError('the first');
  tracker.trackEvent('zoomed');
  assert.equal((await sent(tracker)).length, 1);
  assert.equal(errors, 10);
  tracker.trackError('another');
  await tracker.flush();
  end();
  assert.equal(errors, 20);
});

test('A handler that throws is the page own affair', async () => {
  const tracker = get();
  const flushes = [];
  const ends = [
    tracker.on('flush', () => {
      throw new Error('a handler that fails');
    }),
    tracker.on('flush', occurrence => flushes.push(occurrence)),
  ];
  tracker.trackEvent('zoomed');
  await sent(tracker);
  for (const end of ends) end();
  assert.deepEqual(flushes, [{ accepted: 1 }]);
});

test('Opting out forgets what waits, records nothing, and holds for the next visit', async () => {
  const tracker = get();
  answerWith(() => new Response('', { status: 503 }));
  tracker.trackEvent('zoomed');
  await tracker.flush();
  answerWith(() => undefined);
  const drops = [];
  const end = tracker.on('drop', occurrence => drops.push(occurrence));
  tracker.optOut();
  await settle();
  end();
  assert.deepEqual(drops, [{ count: 1, reason: 'opted_out' }]);
  tracker.trackEvent('zoomed');
  hide(true);
  await tracker.flush();
  assert.equal(accepted.size, 0);
  assert.equal(tracker.hasOptedOut(), true);
  assert.equal(storedKeys().length, 1);

  tracker.optIn();
  assert.equal(tracker.hasOptedOut(), false);
  tracker.trackEvent('zoomed');
  assert.equal((await sent(tracker)).length, 1);
});

test('Opting out where localStorage is full holds whatever other tabs write', () => {
  const tracker = get();
  const real = localStorage;
  globalThis.localStorage = new Proxy(real, {
    set() {
      throw new DOMException('full', 'QuotaExceededError');
    },
  });
  tracker.optOut();
  dispatchEvent(Object.assign(new Event('storage'), { key: 'of the tool' }));
  globalThis.localStorage = real;
  assert.equal(tracker.hasOptedOut(), true);
  tracker.optIn();
});

test('Opting out in another tab holds here, too', () => {
  const tracker = get();
  localStorage['pipeline-tracker opted out'] = 'yes';
  dispatchEvent(new Event('storage'));
  assert.equal(tracker.hasOptedOut(), true);
  tracker.optIn();
});

test('Opting out applies to that user alone, also for events that wait', async () => {
  const tracker = get({ userId: 'bo' });
  answerWith(() => new Response('', { status: 503 }));
  tracker.trackEvent('before');
  tracker.identify('ada');
  tracker.trackEvent('before');
  await tracker.flush();
  tracker.optOut();
  answerWith(() => undefined);
  await settle();
  assert.equal((await sent(tracker)).length, 1);
  tracker.identify('bo');
  assert.equal(tracker.hasOptedOut(), false);
  tracker.optIn();
  tracker.trackEvent('after');
  tracker.identify('ada');
  assert.equal(tracker.hasOptedOut(), true);
  tracker.trackEvent('after');
  assert.deepEqual(
    (await sent(tracker)).map(event => `${event.user_id} ${event.data.action}`),
    ['bo before', 'bo after'],
  );
});

test('Opting out discards events whose user id beforeSend has replaced', async () => {
  const tracker = get({ beforeSend: event => ({ ...event, user_id: 'pseudonym' }) });
  tracker.trackEvent('zoomed');
  tracker.optOut();
  hide(true);
  assert.deepEqual(await sent(tracker), []);
});

test('Opting out without a user applies to everybody, and the console says so', async () => {
  const tracker = get({ userId: '' });
  tracker.optOut();
  tracker.identify('bo');
  tracker.trackEvent('zoomed');
  assert.deepEqual(await sent(tracker), []);
  assert.match(warnings.at(-1), /opted out/);
  tracker.optIn();
  assert.equal(tracker.hasOptedOut(), false);
});
