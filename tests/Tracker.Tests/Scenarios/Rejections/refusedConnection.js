// Nobody listens where Ingest was, then it is back.
import { play } from '../../Browser/stage.js';

await play(async stage => {
  const proxy = await stage.proxy();
  await proxy.close();
  const tab = await stage.open({ apiUrl: proxy.url });
  await tab.track(50);
  await tab.do(() => tracker.flush());
  await proxy.listen();
  await stage.emptied();
});
