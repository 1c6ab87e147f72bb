import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { Logs } from '#src/logs.js';
import { stats } from '#src/occurrences.js';
import { clock, settle } from './browser.js';

const [realDatabases, realTexts] = [indexedDB, localStorage];
const event = (id, length = 0) => ({ id, text: `{"n":"${id}${'x'.repeat(length)}"}` });
const ids = async logs => (await logs.oldest(100)).map(entry => entry.id);
const forbidden = new Proxy({}, { get: deny, set: deny, ownKeys: deny, deleteProperty: deny });
let number = 0;

function deny() {
  throw new DOMException('denied', 'SecurityError');
}

/** IndexedDB whose requests of that name fail as browsers fail. */
function breakStore(methods, error = 'QuotaExceededError') {
  for (const method of methods) {
    const real = IDBObjectStore.prototype[method];
    IDBObjectStore.prototype[method] = () => {
      throw new DOMException('no', error);
    };
    restore.push(() => {
      IDBObjectStore.prototype[method] = real;
    });
  }
}
const restore = [];

afterEach(() => {
  globalThis.indexedDB = realDatabases;
  globalThis.localStorage = realTexts;
  for (const key of Object.keys(localStorage)) delete localStorage[key];
  for (const undo of restore.splice(0)) undo();
});

test('Events stand in IndexedDB, for the next page, too', async () => {
  const name = `shared ${number++}`;
  assert.equal(await new Logs(name).put([event('a')]), true);
  assert.deepEqual(await ids(new Logs(name)), ['a']);
  assert.deepEqual(Object.keys(localStorage), []);
});

test('Where IndexedDB is forbidden they stand in localStorage', async () => {
  globalThis.indexedDB = undefined;
  const name = `shared ${number++}`;
  assert.equal(await new Logs(name).put([event('a')]), true);
  assert.deepEqual(Object.keys(localStorage), [`${name} a`]);
  assert.deepEqual(await ids(new Logs(name)), ['a']);
});

test('Where all storage is forbidden they stand in memory', async () => {
  globalThis.indexedDB = undefined;
  globalThis.localStorage = forbidden;
  const logs = new Logs('nowhere');
  assert.equal(await logs.put([event('a'), event('b')]), false);
  await logs.remove(['a']);
  assert.deepEqual(await ids(logs), ['b']);
  assert.equal(await logs.replace(['b'], ''), 1);
});

test('A database that never opens holds nothing up for longer than 10 s', async () => {
  globalThis.indexedDB = { open: () => ({}) };
  const logs = new Logs(`silent ${number++}`);
  const written = logs.put([event('a')]);
  await settle();
  clock.tick(10_000);
  assert.equal(await written, true);
  const read = ids(logs);
  await settle();
  clock.tick(10_000);
  assert.deepEqual(await read, ['a']);
});

test('A database that opens late is used from then on', async () => {
  const requests = [];
  globalThis.indexedDB = {
    open: (...given) => {
      const request = {};
      requests.push(() => {
        const real = realDatabases.open(...given);
        real.onupgradeneeded = () => request.onupgradeneeded(Object.assign(request, { result: real.result }));
        real.onsuccess = () => request.onsuccess(Object.assign(request, { result: real.result }));
      });
      return request;
    },
  };
  const name = `late ${number++}`;
  const logs = new Logs(name);
  const written = logs.put([event('a')]);
  await settle();
  clock.tick(10_000);
  await written;
  // As when the server has acknowledged an event.
  await logs.remove(['0']);
  requests[0]();
  await settle();
  await logs.put([event('b')]);
  assert.deepEqual(Object.keys(localStorage), [`${name} a`]);
  assert.deepEqual(await ids(logs), ['a', 'b']);
});

test('A full disk sends new events to localStorage, and the old ones are still read and deleted', async () => {
  const logs = new Logs(`full ${number++}`);
  await logs.put([event('a'), event('b')]);
  breakStore(['put']);
  assert.equal(await logs.put([event('c')]), true);
  assert.deepEqual(await ids(logs), ['a', 'b', 'c']);
  assert.equal(await logs.replace(['a'], ''), 1);
  assert.deepEqual(
    (await logs.oldest(9)).map(entry => entry.text),
    ['1', event('b').text, event('c').text],
  );
  await logs.remove(['b', 'c']);
  assert.deepEqual(await ids(logs), ['a']);
});

test('A page that closes while localStorage is full leaves its events in IndexedDB', async () => {
  const name = `full ${number++}`;
  const logs = new Logs(name);
  await logs.put([event('a')]);
  globalThis.localStorage = new Proxy({}, { set: deny });
  logs.putAtOnce([event('b'), event('c', 2_400_000)]);
  await settle();
  assert.deepEqual(await ids(new Logs(name)), ['a', 'b', 'c']);
});

test('What is dropped from a full log is not sent from another', async () => {
  const logs = new Logs(`twice ${number++}`);
  const before = stats.dropped;
  await logs.put([event('a')]);
  logs.putAtOnce([event('a')]);
  breakStore(['put']);
  const others = Array.from({ length: 60 }, (_, n) => event(`b${n + 10}`, 80_000));
  await logs.put(others);
  const left = (await logs.oldest(100)).filter(entry => entry.text[0] === '{');
  assert.ok(!left.some(entry => entry.id === 'a'));
  assert.equal(left.length + stats.dropped - before, 61);
});

test('A log that cannot delete is not read again by this page, or its events would be sent for ever', async () => {
  const logs = new Logs(`stuck ${number++}`);
  await logs.put([event('a')]);
  breakStore(['delete'], 'UnknownError');
  await logs.remove(['a']);
  assert.deepEqual(await ids(logs), []);
  await logs.put([event('b')]);
  assert.deepEqual(await ids(logs), ['b']);
});

test('A log that cannot be read costs only its own events', async () => {
  const logs = new Logs(`unreadable ${number++}`);
  await logs.put([event('a')]);
  breakStore(['getAll'], 'DataError');
  localStorage[`unreadable ${number - 1} b`] = event('b').text;
  assert.deepEqual(await ids(logs), ['b']);
});

test('A database that the user deletes under the open page is made anew', async () => {
  const name = `cleared ${number++}`;
  const logs = new Logs(name);
  await logs.put([event('a')]);
  await new Promise((resolve, reject) => {
    const request = indexedDB.deleteDatabase(name);
    request.onsuccess = resolve;
    request.onerror = reject;
  });
  assert.equal(await logs.put([event('b')]), true);
  assert.deepEqual(await ids(logs), ['b']);
});

test('IndexedDB has no limit of its own for work', async t => {
  // Counting is much faster than storing that many.
  const { count } = IDBObjectStore.prototype;
  t.mock.method(IDBObjectStore.prototype, 'count', function () {
    return Object.defineProperty(count.call(this), 'result', { get: () => 50_002, set: () => undefined });
  });
  const events = [event('a'), event('b'), event('c')];
  const [work, custom] = [new Logs(`many ${number++}`), new Logs(`many ${number++}`, undefined, true)];
  await work.put(events);
  await custom.put(events);
  assert.deepEqual(await work.oldest(9), events);
  assert.deepEqual(await custom.oldest(9), [{ id: 'b', text: '2' }, event('c')]);
});

test('Beyond 4 million characters of localStorage the oldest go, and are counted', async () => {
  globalThis.indexedDB = undefined;
  const name = `crowded ${number++}`;
  const logs = new Logs(name);
  const before = stats.dropped;
  const id = i => `${i}`.padStart(4, '0');
  for (let i = 0; i < 300; i++) await logs.put([event(id(i), 20_000)]);
  const texts = Object.entries(localStorage).filter(([key]) => key.startsWith(name));
  const characters = texts.reduce((sum, [key, text]) => sum + key.length + text.length, 0);
  assert.ok(characters > 3_000_000 && characters <= 4_000_000, `${characters}`);
  const left = await logs.oldest(1000);
  assert.equal(left.at(-1).id, id(299));
  // One count stands for all that went, and the page says the same number.
  assert.equal(Number.parseInt(left[0].text, 10), 300 - (left.length - 1));
  assert.equal(stats.dropped - before, 300 - (left.length - 1));
});
