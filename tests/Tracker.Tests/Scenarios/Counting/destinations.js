// Tools of one origin, with the same user and project, send to two servers and two tenants. Each event's tool is the
// name of the tenant that must get it.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';

const [acmeKey, rotatedKey, otherKey] = process.argv.slice(2);

await play(async stage => {
  const [server, second] = [await stage.proxy(), await stage.proxy()];
  await server.close();
  const first = await stage.open({ apiUrl: server.url, apiKey: acmeKey, tool: 'acme' });
  await first.track(3);
  await first.do(() => tracker.flush());
  const unsent = await first.do(() => recorded);
  await first.close();

  async function work(tab) {
    await tab.track(1);
    await tab.do(() => tracker.flush());
    const sent = [...server.batches, ...second.batches].flatMap(batch => batch.events);
    return unsent.filter(id => sent.includes(id));
  }
  const tab = await stage.open({ apiUrl: second.url, apiKey: rotatedKey, tool: 'acme' });
  assert.deepEqual(await work(tab), [], 'another server got the events');

  await server.listen();
  await tab.do(options => tracker.configure(options), { apiUrl: server.url, apiKey: otherKey, tool: 'other' });
  assert.deepEqual(await work(tab), [], 'another tenant got the events');

  const last = await stage.open({ apiUrl: `${server.url}/api/v1/`, apiKey: rotatedKey, tool: 'acme' });
  assert.deepEqual(await work(last), unsent);
});
