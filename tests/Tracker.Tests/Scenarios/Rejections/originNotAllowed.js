// The server responds with 403 and without CORS headers, also to a closing page, until the operator lists the origin.
import { play } from '../../Browser/stage.js';
import { until } from '../../Browser/until.js';

const WARNING = /add http:\/\/127\.0\.0\.1:\d+ to Pipeline:Ingest:AllowedOrigins/;

await play(
  async stage => {
    const proxy = await stage.proxy();
    proxy.answer = () => ({ status: 403, headers: { 'Access-Control-Allow-Origin': [] } });
    for (const hasKeepalive of [true, false]) {
      const closing = await stage.open({ apiUrl: proxy.url });
      if (!hasKeepalive) await closing.do(() => delete Request.prototype.keepalive);
      await closing.track(5);
      const id = await closing.do(() => recorded.at(-1));
      await closing.close();
      await until('the last request has arrived', () => proxy.batches.some(batch => batch.events.includes(id)));
    }
    const tab = await stage.open({ apiUrl: proxy.url });
    await tab.track(20);
    await until('the page warns', () => stage.console.some(line => WARNING.test(line)));
    proxy.answer = () => undefined;
  },
  { warning: WARNING },
);
