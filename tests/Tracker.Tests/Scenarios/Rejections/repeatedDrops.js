// A batch that tells of dropped events comes again: Ingest had it, but its answer was lost. It counts once.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';
import { until } from '../../Browser/until.js';

await play(
  async stage => {
    const proxy = await stage.proxy();
    proxy.passesOn = true;
    const telling = () => proxy.batches.filter(batch => batch.dropped);
    const tab = await stage.open({ apiUrl: proxy.url });
    // Without their time: Ingest rejects them.
    await tab.track(3, 'saved', {});
    await tab.settled();
    proxy.answer = ({ dropped }) => (dropped && telling().length < 3 ? { status: 502 } : undefined);
    await tab.track(20);
    await tab.settled();
    assert.deepEqual(
      telling().map(({ id, dropped }) => [id, dropped]),
      Array(3).fill([telling()[0].id, 3]),
    );

    // The page closes before it hears, and the next visit tells it again.
    await tab.track(2, 'saved', {});
    await tab.settled();
    proxy.answer = ({ dropped }) => (dropped ? { status: 502 } : undefined);
    await tab.track(20);
    await until('the second number is told', () => telling().length > 3);
    await tab.close();
    proxy.answer = () => undefined;
    await stage.open();
  },
  { warning: /the server rejected an event: data\.duration/ },
);
