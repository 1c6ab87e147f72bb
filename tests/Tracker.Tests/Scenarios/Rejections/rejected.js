// Ingest rejects some events of a batch, then each of one (422).
import { play } from '../../Browser/stage.js';

await play(
  async stage => {
    const tab = await stage.open();
    await tab.track(15);
    // Without its time.
    await tab.track(5, 'saved', {});
    await tab.settled();
    await tab.track(20, 'saved', {});
    await tab.settled();
    await tab.track(20);
    await tab.settled();
  },
  { warning: /the server rejected an event: data\.duration/ },
);
