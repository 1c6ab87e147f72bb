// The browser has no more room for IndexedDB, then none for localStorage.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';
import { until } from '../../Browser/until.js';

/** Runs in the page: the tool takes what room IndexedDB has. */
async function fillDatabase() {
  const request = indexedDB.open('of the tool');
  request.onupgradeneeded = () => request.result.createObjectStore('entries');
  await new Promise(resolve => {
    request.onsuccess = resolve;
  });
  for (let key = 0, isFull = false; !isFull; key++)
    isFull = await new Promise(resolve => {
      const transaction = request.result.transaction('entries', 'readwrite');
      transaction.objectStore('entries').put('x'.repeat(20_000), key);
      transaction.oncomplete = () => resolve(false);
      transaction.onabort = () => resolve(true);
    });
}

await play(async stage => {
  const proxy = await stage.proxy();
  await proxy.close();
  // Before the first write: after one, the browser goes on for 30 s by the room that it found then.
  const session = await stage.context.newCDPSession(stage.witness);
  await session.send('Storage.overrideQuotaForOrigin', { origin: stage.origin, quotaSize: 200_000 });
  const tab = await stage.open({ apiUrl: proxy.url });
  await tab.track(50);
  // More than the tracker takes in localStorage: the oldest are dropped and counted.
  await tab.track(1_200, 'zoomed', { view: 'x'.repeat(4_000) });
  await tab.do(() => tracker.flush());
  await proxy.listen();
  await tab.do(() => void tracker.flush());
  await tab.settled();
  assert.ok(await tab.do(() => tracker.getStats().dropped));
  await stage.emptied();

  // localStorage fills while a batch of its oldest events is under way, which the server has in the end.
  await tab.do(fillDatabase);
  let answerLater;
  const silence = new Promise(resolve => {
    answerLater = resolve;
  });
  proxy.answer = () => silence;
  const { length } = proxy.batches;
  const before = await tab.do(() => tracker.getStats().dropped);
  await tab.track(100, 'zoomed', { view: 'x'.repeat(1_000) });
  await until('a batch is under way', () => proxy.batches.length > length);
  await tab.track(1_200, 'zoomed', { view: 'x'.repeat(4_000) });
  await until(
    'others are dropped',
    () => tab.do(() => tracker.getStats().dropped),
    dropped => dropped > before,
  );
  answerLater();
  await tab.settled();
  await stage.emptied();

  await proxy.close();
  await tab.do(() => {
    for (let length = 10_000_000; length; length = Math.floor(length / 2))
      try {
        localStorage[`of the tool ${length}`] = 'x'.repeat(length);
      } catch {
        // A smaller one may fit.
      }
  });
  // More than IndexedDB still takes.
  await tab.track(100, 'zoomed', { view: 'x'.repeat(3_000) });
  await tab.do(() => tracker.flush());
  await proxy.listen();
  await tab.do(() => void tracker.flush());
  await tab.settled();
});
