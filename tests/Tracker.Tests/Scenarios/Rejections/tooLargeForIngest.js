// Ingest takes smaller bodies than the tracker makes (413). What is too large alone is dropped.
import { play, smallIngest } from '../../Browser/stage.js';

const annotation = length => ({ type: 'box', duration: 1_200, note: 'x'.repeat(length) });

await play(
  async stage => {
    const tab = await stage.open({ apiUrl: smallIngest });
    await tab.track(30, 'annotation_created', annotation(1_000));
    await tab.track(1, 'annotation_created', annotation(20_000));
    await tab.track(30, 'annotation_created', annotation(1_000));
    await tab.settled();
  },
  { warning: /the server rejected a batch/ },
);
