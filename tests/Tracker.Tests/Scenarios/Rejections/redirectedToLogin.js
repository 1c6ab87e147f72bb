// The login before Ingest has run out, and its page is at another address (302): the tracker sees no answer at all.
import { play } from '../../Browser/stage.js';
import { until } from '../../Browser/until.js';

const WARNING = /cannot read the response from .*\. Sign in again/;

await play(
  async stage => {
    const proxy = await stage.proxy();
    proxy.answer = () => ({ status: 302, headers: { Location: `${stage.origin}/other` } });
    const tab = await stage.open({ apiUrl: proxy.url });
    await tab.track(50);
    await until('the page warns', () => stage.console.some(line => WARNING.test(line)));
    proxy.answer = () => undefined;
    await tab.settled();
  },
  { warning: WARNING },
);
