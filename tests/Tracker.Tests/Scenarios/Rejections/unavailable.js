// A server or who stands before it is away for a moment (503): the page can read that, or cannot.
import { play } from '../../Browser/stage.js';

await play(async stage => {
  const proxy = await stage.proxy();
  const answers = [{ status: 503 }, { status: 503, headers: { 'Access-Control-Allow-Origin': 'null' } }];
  proxy.answer = () => answers.shift();
  const tab = await stage.open({ apiUrl: proxy.url });
  await tab.track(50);
  await tab.settled();
});
