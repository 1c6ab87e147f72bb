// A proxy on the way takes smaller bodies than Ingest does (413).
import { play } from '../../Browser/stage.js';

await play(async stage => {
  const proxy = await stage.proxy();
  proxy.answer = ({ events }) => (events.length > 3 ? { status: 413 } : undefined);
  const tab = await stage.open({ apiUrl: proxy.url });
  await tab.track(50);
  await tab.settled();
});
