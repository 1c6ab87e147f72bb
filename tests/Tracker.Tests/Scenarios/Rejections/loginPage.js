// The login before Ingest has run out: its page comes instead of our answer.
import { play } from '../../Browser/stage.js';

await play(
  async stage => {
    const proxy = await stage.proxy();
    const answers = [200, 401, 200].map(status => ({ status, body: '<h1>Sign in</h1>' }));
    proxy.answer = () => answers.shift();
    const tab = await stage.open({ apiUrl: proxy.url });
    await tab.track(50);
    await tab.settled();
  },
  { warning: /returned 200 and is not Ingest/ },
);
