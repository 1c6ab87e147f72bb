import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newId } from '#src/ids.js';
import { stats } from '#src/occurrences.js';
import { setOptedOut } from '#src/optOut.js';
import { Queue } from '#src/queue.js';
import { clock, settle } from './browser.js';

let number = 0;
const create = (name = `queue ${number++}`) => new Queue(name);
const texts = batch => batch.events.map(event => JSON.parse(event.text).n);

function add(queue, count, length = 0) {
  for (let n = 0; n < count; n++) {
    const id = newId();
    queue.add({ id, text: JSON.stringify({ n, filler: 'x'.repeat(length) }), urgent: false });
  }
}

test('A batch takes the oldest 20 events', async () => {
  const queue = create();
  add(queue, 30);
  assert.deepEqual(
    texts(await queue.take(undefined, 20)),
    Array.from({ length: 20 }, (_, n) => n),
  );
});

test('A batch holds 48 KB, in bytes as they are sent', async () => {
  const queue = create();
  for (let n = 0; n < 5; n++) queue.add({ id: newId(), text: `{"n":${n},"filler":"${'語'.repeat(5_000)}"}` });
  assert.deepEqual(texts(await queue.take(undefined, 20)), [0, 1, 2]);
});

test('An event that is larger goes alone', async () => {
  const queue = create();
  add(queue, 2, 60_000);
  assert.deepEqual(texts(await queue.take(undefined, 20)), [0]);
});

test('A batch that failed comes again as it was, under its id, without what was acknowledged meanwhile', async () => {
  const queue = create();
  add(queue, 3);
  const batch = await queue.take(undefined, 20);
  add(queue, 3);
  await queue.acknowledge(batch.events.slice(0, 1));
  const again = await queue.take(batch, 20);
  assert.equal(again.id, batch.id);
  assert.equal(again.sentAt, batch.sentAt);
  assert.deepEqual(texts(again), [1, 2]);
});

test('A damaged entry is dropped alone', async () => {
  const queue = create();
  queue.add({ id: newId(), text: '{"n":' });
  add(queue, 2);
  const batch = await queue.take(undefined, 20);
  assert.deepEqual([texts(batch), batch.dropped], [[0, 1], 1]);
});

test('A hundred counts of dropped events do not block the events behind them', async () => {
  const queue = create();
  for (let i = 0; i < 100; i++) await queue.addDropped(newId());
  add(queue, 1);
  const batch = await queue.take(undefined, 20);
  assert.deepEqual([texts(batch), batch.dropped], [[0], 100]);
});

test('Of what an earlier visit left, only the events of a user who opted out are dropped', async () => {
  const name = `queue ${number++}`;
  const earlier = create(name);
  for (const [n, user_id] of ['ada', 'bo', 'ada'].entries())
    earlier.add({ id: newId(), text: JSON.stringify({ n, user_id }) });
  await settle();
  setOptedOut(true, 'ada');
  const batch = await create(name).take(undefined, 20);
  setOptedOut(false, 'ada');
  assert.deepEqual([texts(batch), batch.dropped], [[1], 2]);
});

test('Drops go with the next batch, under an id that stays until it is acknowledged, also after a reload', async () => {
  const name = `queue ${number++}`;
  const queue = create(name);
  add(queue, 6);
  const first = await queue.take(undefined, 2);
  await queue.drop(first.events, 'rejected');
  const second = await queue.take(undefined, 2);
  assert.equal(second.dropped, 2);

  // More is dropped while nobody knows whether the batch arrived: it waits for a batch of its own.
  await queue.drop(second.events.slice(0, 1), 'rejected');
  const reloaded = create(name);
  const third = await reloaded.take(undefined, 2);
  assert.deepEqual([third.id, third.dropped], [second.id, 2]);
  await reloaded.acknowledge(third.events, third.mark);

  const fourth = await reloaded.take(undefined, 2);
  assert.notEqual(fourth.id, third.id);
  assert.equal(fourth.dropped, 1);
  await reloaded.acknowledge(fourth.events, fourth.mark);
  add(reloaded, 1);
  assert.equal((await reloaded.take(undefined, 2)).dropped, 0);
});

test('The count that a refused batch carried joins what was dropped with it', async () => {
  const queue = create();
  add(queue, 4);
  await queue.refuse(await queue.take(undefined, 1));
  const refused = await queue.take(undefined, 1);
  assert.equal(refused.dropped, 1);
  await queue.refuse(refused);
  assert.equal((await queue.take(undefined, 1)).dropped, 2);
});

test('Without an event to go with, drops wait', async () => {
  const queue = create();
  add(queue, 1);
  await queue.drop((await queue.take(undefined, 20)).events, 'rejected');
  assert.equal(await queue.take(undefined, 20), undefined);
  add(queue, 1);
  assert.equal((await queue.take(undefined, 20)).dropped, 1);
});

test('What another tab got acknowledged does not leave again with this page', async () => {
  const name = `queue ${number++}`;
  const [here, there] = [create(name), create(name)];
  add(here, 2);
  await here.take(undefined, 20);
  await there.acknowledge((await there.take(undefined, 20)).events);
  assert.equal(here.recent.size, 2);
  add(here, 1);
  await here.take(undefined, 20);
  assert.equal(here.recent.size, 1);
});

test('What had to go because storage was full does not leave with the page', async () => {
  const real = indexedDB;
  globalThis.indexedDB = undefined;
  const queue = create();
  const before = stats.dropped;
  add(queue, 100, 44_000);
  await settle();
  globalThis.indexedDB = real;
  const dropped = stats.dropped - before;
  assert.ok(dropped);
  assert.equal(queue.recent.size, 100 - dropped);
});

test('Of large events, too, a full storage keeps the newer half', async () => {
  const real = indexedDB;
  globalThis.indexedDB = undefined;
  const queue = create();
  const before = stats.dropped;
  add(queue, 34, 120_000);
  await settle();
  globalThis.indexedDB = real;
  const left = [...queue.recent.values()].map(event => JSON.parse(event.text).n);
  assert.equal(stats.dropped - before, 34 - left.length);
  assert.deepEqual(left, [0, ...Array.from({ length: 17 }, (_, n) => n + 17)]);
});

test('A database that never opens holds up a thousand events no longer than one', async () => {
  const real = indexedDB;
  globalThis.indexedDB = { open: () => ({}) };
  const queue = create();
  const before = stats.stored;
  add(queue, 1_000);
  await settle();
  clock.tick(10_000);
  await settle();
  globalThis.indexedDB = real;
  assert.equal(stats.stored - before, 1_000);
  assert.equal((await queue.take(undefined, 20)).events.length, 20);
});

test('A purge forgets everything and counts it', async () => {
  const queue = create();
  add(queue, 45);
  const before = stats.dropped;
  await queue.purge();
  assert.equal(stats.dropped - before, 45);
  assert.equal(await queue.take(undefined, 20), undefined);
  assert.equal(queue.recent.size, 0);
});

test('Events that are tracked while others are written are written, too', async () => {
  const queue = create();
  add(queue, 700);
  await Promise.resolve();
  add(queue, 1);
  const before = stats.stored;
  await queue.take(undefined, 20);
  assert.equal(stats.stored - before, 701);
});

test('A page that closes at once leaves its events in localStorage, and they count once', async () => {
  const name = `queue ${number++}`;
  const closed = create(name);
  add(closed, 3);
  closed.hurry();
  assert.equal(Object.keys(localStorage).filter(key => key.startsWith(name)).length, 3);

  const next = create(name);
  const before = stats.dropped;
  const batch = await next.take(undefined, 20);
  assert.equal(batch.events.length, 3);
  // Meanwhile the first page has written them to IndexedDB, too.
  await closed.take(undefined, 20);
  await next.drop((await next.take(undefined, 20)).events, 'rejected');
  assert.equal(stats.dropped - before, 3);
});

for (const [what, isAlive, expected] of [
  ['count as dropped if the page dies', false, { events: 4, dropped: 6 }],
  ['do not count as dropped if they reach IndexedDB', true, { events: 10, dropped: 0 }],
])
  test(`Events that do not fit into localStorage when a page closes ${what}`, async () => {
    const name = `queue ${number++}`;
    const real = indexedDB;
    if (!isAlive) globalThis.indexedDB = { open: () => ({}) };
    const closing = create(name);
    add(closing, 10, 440_000);
    closing.hurry();
    await settle();
    globalThis.indexedDB = real;

    const next = create(name);
    const seen = { events: 0, dropped: 0 };
    for (let batch = await next.take(undefined, 20); batch; batch = await next.take(undefined, 20)) {
      seen.events += batch.events.length;
      seen.dropped += batch.dropped;
      await next.acknowledge(batch.events, batch.mark);
    }
    assert.deepEqual(seen, expected);
  });
