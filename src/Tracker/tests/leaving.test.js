import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Delivery } from '#src/delivery.js';
import { newId } from '#src/ids.js';
import { stats } from '#src/occurrences.js';
import { Queue } from '#src/queue.js';
import { Sender } from '#src/sender.js';
import { pass, settle } from './browser.js';
import { accepted, answerWith, requests, reset } from './server.js';

let number = 0;
let delivery;

function add(count, { length = 0, urgent = false } = {}) {
  for (let i = 0; i < count; i++) {
    const id = newId();
    const text = JSON.stringify({ event_id: id, urgent, filler: 'x'.repeat(length) });
    delivery.add({ id, text, urgent });
  }
}
const silence = () => new Promise(() => undefined);

beforeEach(async () => {
  await pass(40_000);
  reset();
  const sender = Object.assign(new Sender(), { options: { apiUrl: 'https://ingest.example/api/v1/events/batch' } });
  delivery = new Delivery(new Queue(`leaving ${number++}`), sender);
});

test('Everything is handed over before the handler returns, in a request that outlives the page', () => {
  add(3);
  delivery.leave();
  assert.equal(requests.length, 1);
  assert.equal(requests[0].body.events.length, 3);
  assert.equal(requests[0].init.keepalive, true);
});

test('What was acknowledged is not sent again when the page stays', async () => {
  add(3);
  delivery.leave();
  await pass(10_000);
  assert.equal(accepted.size, 3);
  assert.equal(requests.length, 1);
});

test('What got no answer stays stored', async () => {
  answerWith(() => {
    throw new TypeError('Failed to fetch');
  });
  add(3);
  delivery.leave();
  await settle();
  answerWith(() => undefined);
  await pass(6_000);
  assert.equal(accepted.size, 3);
});

test('A page that is hidden and then closed sends each event once', () => {
  answerWith(silence);
  add(3);
  delivery.leave();
  add(1);
  delivery.leave();
  delivery.leave();
  assert.deepEqual(
    requests.map(request => request.body.events.length),
    [3, 1],
  );
});

test('What leaves while the queue is read is neither sent nor counted again', async () => {
  const before = stats.accepted;
  let answer;
  const later = new Promise(resolve => {
    answer = resolve;
  });
  answerWith(() => later);
  add(3);
  const sent = delivery.flush();
  // The reading has begun.
  for (let i = 0; i < 5; i++) await Promise.resolve();
  delivery.leave();
  await settle();
  answer();
  await sent;
  assert.deepEqual([requests.length, stats.accepted - before], [1, 3]);
});

test('No more than 64 KB leave together, annotations and tasks first', () => {
  answerWith(silence);
  add(100, { length: 1_000 });
  add(20, { length: 1_000, urgent: true });
  delivery.leave();
  add(100, { length: 1_000 });
  delivery.leave();
  const bytes = requests.map(request => Buffer.byteLength(request.init.body));
  assert.ok(bytes.reduce((sum, size) => sum + size) <= 65_536, `${bytes}`);
  assert.ok(bytes[0] > 60_000);
  const kinds = requests[0].body.events.map(event => event.urgent);
  assert.deepEqual(kinds.slice(0, 20), Array(20).fill(true));
  assert.ok(!kinds.slice(20).includes(true));
});

test('Without keepalive a beacon takes them; refused, it takes fewer', async () => {
  const sent = [];
  const { keepalive } = Object.getOwnPropertyDescriptors(Request.prototype);
  delete Request.prototype.keepalive;
  navigator.sendBeacon = (_, body) => sent.push(JSON.parse(body).events.length) > 2;
  add(8);
  delivery.leave();
  await settle();
  // Hidden first, then closed.
  delivery.leave();
  Object.defineProperty(Request.prototype, 'keepalive', keepalive);
  assert.deepEqual(sent, [8, 4, 2]);
  // Nobody reads a beacon's answer: the events stay, and the server knows what comes twice.
  await pass(6_000);
  assert.equal(accepted.size, 8);
});

test('What was acknowledged while other events are still being written is not sent again', async () => {
  const before = stats.accepted;
  add(1_000);
  delivery.leave();
  await delivery.flush();
  assert.deepEqual([accepted.size, stats.accepted - before], [1_000, 1_000]);
});

test('What left with the page is not pushed out of a full storage', async () => {
  const real = indexedDB;
  globalThis.indexedDB = undefined;
  const before = stats.dropped;
  let answer;
  const later = new Promise(resolve => {
    answer = resolve;
  });
  answerWith(() => later);
  add(30, { length: 2_000 });
  add(30, { length: 2_000, urgent: true });
  delivery.leave();
  add(1_000, { length: 8_000 });
  await settle();
  answerWith(() => undefined);
  answer();
  await delivery.flush();
  globalThis.indexedDB = real;
  const dropped = stats.dropped - before;
  assert.ok(dropped);
  assert.equal(accepted.size, 1_060 - dropped);
});
