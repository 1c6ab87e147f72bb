// Somebody on the way wants fewer requests (429), and says when to come back: in seconds, then as a date.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';

const WAIT_MS = 2_000;

await play(async stage => {
  const proxy = await stage.proxy();
  const back = [];
  proxy.answer = ({ at }) => {
    if (back.length === 2) return undefined;
    // Dates have whole seconds.
    back.push(back.length ? Math.ceil((at + WAIT_MS) / 1_000) * 1_000 : at + WAIT_MS);
    const value = back.length === 1 ? WAIT_MS / 1_000 : new Date(back[1]).toUTCString();
    return { status: 429, headers: { 'Retry-After': value } };
  };
  const tab = await stage.open({ apiUrl: proxy.url });
  await tab.track(20);
  await tab.settled();
  assert.deepEqual(
    back.map((time, i) => proxy.batches[i + 1].at >= time),
    [true, true],
  );
});
