// The user forbids pages to store anything: all waits in memory.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';

const preferences = { profile: { default_content_setting_values: { cookies: 2 } } };

await play(
  async stage => {
    const tab = await stage.open();
    await assert.rejects(tab.do(() => localStorage.length));
    await tab.track(100);
    await tab.settled();
  },
  { preferences },
);
