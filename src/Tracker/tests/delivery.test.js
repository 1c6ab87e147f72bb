import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Delivery } from '#src/delivery.js';
import { newId } from '#src/ids.js';
import { on, stats } from '#src/occurrences.js';
import { setOptedOut } from '#src/optOut.js';
import { Queue } from '#src/queue.js';
import { Sender } from '#src/sender.js';
import { pass, settle, until, warnings } from './browser.js';
import { accepted, answerWith, json, problem, requests, reset, verdicts } from './server.js';

const OPTIONS = {
  apiUrl: 'https://ingest.example/api/v1/events/batch',
  apiKey: 'key 1',
  tool: 'image-tool',
  version: '2.1',
};
let number = 0;
let delivery;

const create = (options = OPTIONS) =>
  new Delivery(new Queue(`delivery ${number}`), Object.assign(new Sender(), { options }));
const sizes = () => requests.map(request => request.body.events.length);
const html = status => new Response('<h1>Sign in</h1>', { status });

function add(count = 1, { length = 0, urgent = false } = {}) {
  for (let i = 0; i < count; i++) {
    const id = newId();
    const text = JSON.stringify({ event_id: id, urgent, filler: 'x'.repeat(length) });
    delivery.add({ id, text, urgent });
  }
}

beforeEach(async () => {
  // Timers of the test before.
  await delivery?.purge();
  await pass(6_000);
  reset();
  number++;
  delivery = create();
});

test('Events leave 5 s after the first', async () => {
  add(2);
  await pass(4_000);
  add(1);
  assert.deepEqual(sizes(), []);
  await pass(1_000);
  assert.deepEqual(sizes(), [3]);
});

test('20 events leave at once', async () => {
  add(20);
  await settle();
  assert.deepEqual(sizes(), [20]);
});

test('48 KB leave at once', async () => {
  add(2, { length: 25_000 });
  await settle();
  assert.deepEqual(sizes(), [1, 1]);
});

test('10,000 events at once all arrive, 20 by 20', async () => {
  add(10_000);
  while (accepted.size < 10_000) await settle();
  assert.deepEqual(new Set(sizes()), new Set([20]));
  assert.equal(requests.length, 500);
});

test('A batch says who sends it, as text without headers of its own', async () => {
  add();
  await delivery.flush();
  const [{ url, body, init }] = requests;
  assert.equal(url.href.split('?')[0], 'https://ingest.example/api/v1/events/batch');
  assert.equal(url.searchParams.get('api_key'), 'key 1');
  assert.equal(url.searchParams.get('attempt_sent_at'), new Date().toISOString());
  assert.deepEqual(body.metadata, { tool: 'image-tool', version: '2.1', dropped: 0 });
  assert.equal(body.sent_at, new Date().toISOString());
  assert.equal(init.headers, undefined);
  assert.equal(new Request(url, init).headers.get('Content-Type'), 'text/plain;charset=UTF-8');
});

test('A failed batch comes again with the same id and content, and with the time of the attempt', async () => {
  answerWith(() => (requests.length < 3 ? html(502) : undefined));
  add(2);
  await delivery.flush();
  add(2);
  await pass(10_000);
  const [first, second, third, fourth] = requests;
  assert.deepEqual(second.body, first.body);
  assert.deepEqual(third.body, first.body);
  assert.notEqual(second.url.searchParams.get('attempt_sent_at'), first.url.searchParams.get('attempt_sent_at'));
  assert.equal(fourth.body.events.length, 2);
  assert.equal(accepted.size, 4);
});

test('New events do not shorten the wait after a failure', async () => {
  answerWith(() => problem(503, 'unavailable', {}, { 'Retry-After': '30' }));
  add();
  await delivery.flush();
  add(50);
  await pass(30_000);
  assert.equal(requests.length, 1);
  await pass(2_000);
  assert.equal(requests.length, 2);
});

test('Nor do events that came while the attempt was under way', async () => {
  let answer;
  answerWith(
    () =>
      new Promise(resolve => {
        answer = () => resolve(problem(503, 'unavailable', {}, { 'Retry-After': '30' }));
      }),
  );
  add(20);
  await until(() => answer);
  add(20);
  answer();
  await settle();
  await pass(30_000);
  assert.equal(requests.length, 1);
  await pass(2_000);
  assert.equal(requests.length, 2);
});

test('A network that fails costs nothing', async () => {
  answerWith(() => {
    throw new TypeError('Failed to fetch');
  });
  add(3);
  await delivery.flush();
  answerWith(() => undefined);
  await pass(3_000);
  assert.equal(accepted.size, 3);
});

test('An answer that does not come in 30 s counts as none', async () => {
  answerWith(({ init }) => {
    if (requests.length > 1) return undefined;
    return new Promise((_, reject) => {
      init.signal.onabort = () => reject(init.signal.reason);
    });
  });
  add();
  const sent = delivery.flush();
  await settle();
  await pass(30_000);
  await sent;
  assert.equal(accepted.size, 0);
  await pass(3_000);
  assert.equal(accepted.size, 1);
});

test('Of each verdict the event becomes what it says', async () => {
  const before = { ...stats };
  const results = [
    { index: 0, verdict: 'rejected', reason: 'missing_field', detail: 'duration is required.' },
    { index: 2, verdict: 'retry', reason: 'not_acknowledged', detail: 'later' },
  ];
  answerWith(({ body }) => (requests.length < 2 ? verdicts(body, results) : undefined));
  add(4);
  await delivery.flush();
  assert.equal(stats.dropped - before.dropped, 1);
  await pass(3_000);
  assert.deepEqual(sizes(), [4, 1]);
  assert.equal(requests[1].body.batch_id, requests[0].body.batch_id);
  assert.equal(accepted.size, 3);
  add();
  await delivery.flush();
  assert.equal(requests[2].body.metadata.dropped, 1);
});

test('A batch that carries drops carries the same number until nothing of it has to come again', async () => {
  answerWith(({ body }) => {
    if (requests.length === 1) return verdicts(body, [{ index: 0, verdict: 'rejected' }]);
    if (requests.length === 2) return html(502);
    if (requests.length === 3) return verdicts(body, [{ index: 0, verdict: 'retry' }]);
    return undefined;
  });
  add(1);
  await delivery.flush();
  add(2);
  await pass(30_000);
  add(1);
  await delivery.flush();
  const carried = requests.slice(1).map(({ body }) => [body.batch_id, body.metadata.dropped]);
  const { batch_id } = requests[1].body;
  assert.deepEqual(carried.slice(0, 3), Array(3).fill([batch_id, 1]));
  assert.equal(carried[3][1], 0);
});

test('413 halves a batch until it fits', async () => {
  answerWith(({ body }) => (body.events.length > 6 ? html(413) : undefined));
  add(20);
  await delivery.flush();
  await settle();
  assert.deepEqual(sizes(), [20, 10, 5, 5, 5, 5]);
  assert.equal(accepted.size, 20);
});

test('A single event that the server finds too large is dropped and counted', async () => {
  const dropped = [];
  const end = on('drop', occurrence => dropped.push(occurrence));
  answerWith(({ body }) =>
    body.events.some(event => event.filler.length > 9) ? problem(413, 'too_large') : undefined,
  );
  add(1, { length: 10 });
  add(1);
  await delivery.flush();
  end();
  assert.deepEqual(dropped, [{ count: 1, reason: 'refused' }]);
  assert.equal(accepted.size, 1);
});

test('Whoever answers instead of the server costs no event, and one warning', async () => {
  const answers = [html(200), json(401, {}), html(404), html(413), json(422, { detail: [] })];
  answerWith(() => answers.shift());
  add(1);
  const before = warnings.length;
  for (let i = 0; i < 6; i++) await delivery.flush();
  assert.equal(accepted.size, 1);
  assert.equal(warnings.length - before, 1);
  assert.match(warnings.at(-1), /returned 200 and is not Ingest/);
});

test('A server that is back after two attempts is not explained', async () => {
  answerWith(() => {
    if (requests.length < 3) throw new TypeError('Failed to fetch');
  });
  const before = warnings.length;
  add();
  await delivery.flush();
  await delivery.flush();
  await settle();
  assert.equal(requests.length, 4);
  assert.equal(warnings.length, before);
});

test('Answers that cannot be read are explained: AllowedOrigins of the server', async () => {
  answerWith(({ init }) => {
    if (init.mode !== 'no-cors') throw new TypeError('Failed to fetch');
  });
  add();
  await delivery.flush();
  await delivery.flush();
  await settle();
  assert.match(
    warnings.at(-1),
    /add https:\/\/tool\.example to Pipeline:Ingest:AllowedOrigins and ingest\.example to Pipeline:Auth:HostNames/,
  );
});

test('Whether answers can be read is asked with the cookies that the page sends', async () => {
  OPTIONS.credentials = 'include';
  answerWith(({ init }) => {
    if (requests.length < 3 || init.credentials !== 'include') throw new TypeError('Failed to fetch');
  });
  const before = warnings.length;
  add();
  await delivery.flush();
  await delivery.flush();
  await settle();
  delete OPTIONS.credentials;
  assert.equal(requests.length, 4);
  assert.equal(warnings.length, before);
});

test('What an earlier visit left is sent', async () => {
  answerWith(() => html(503));
  add(3);
  await delivery.flush();
  answerWith(() => undefined);
  create();
  await pass(5_000);
  assert.equal(accepted.size, 3);
});

test('What an earlier visit left is forgotten if the user had opted out there', async () => {
  answerWith(() => html(503));
  add(3);
  await delivery.flush();
  answerWith(() => undefined);
  setOptedOut(true);
  create();
  await pass(5_000);
  setOptedOut(false);
  await create().flush();
  assert.equal(accepted.size, 0);
});

test('One tab sends at a time where the browser has locks', async () => {
  const tails = new Map();
  navigator.locks = {
    request(name, work) {
      const result = (tails.get(name) ?? Promise.resolve()).then(work);
      tails.set(name, result);
      return result;
    },
  };
  const other = create();
  add(60);
  await Promise.all([delivery.flush(), other.flush()]);
  await settle();
  delete navigator.locks;
  assert.equal(accepted.size, 60);
  assert.deepEqual(sizes(), [20, 20, 20]);
});

test('Without locks every tab sends, and every event arrives', async () => {
  const other = create();
  add(60);
  await Promise.all([delivery.flush(), other.flush()]);
  await settle();
  assert.equal(accepted.size, 60);
});

test('A fault of the page’s settings holds up, but loses nothing', async () => {
  const options = { ...OPTIONS, version: 1n };
  const faulty = create(options);
  const id = newId();
  faulty.add({ id, text: JSON.stringify({ event_id: id }) });
  faulty.leave();
  await faulty.flush();
  options.version = '1';
  await pass(61_000);
  assert.equal(accepted.size, 1);
});

test('What storage pushes out while a batch is under way is dropped or accepted, never both', async () => {
  const real = indexedDB;
  globalThis.indexedDB = undefined;
  const before = stats.dropped;
  let answer;
  answerWith(
    () =>
      new Promise(resolve => {
        answer = resolve;
      }),
  );
  add(30, { length: 2_000 });
  await until(() => answer);
  add(1_000, { length: 8_000 });
  await settle();
  answerWith(() => undefined);
  answer();
  await delivery.flush();
  globalThis.indexedDB = real;
  const dropped = stats.dropped - before;
  assert.ok(dropped);
  assert.equal(accepted.size, 1_030 - dropped);
});
