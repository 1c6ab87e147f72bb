// 10,000 events in one task of the page must all arrive. The times depend on the machine, so they are only reported.
import assert from 'node:assert/strict';
import { play } from '../../Browser/stage.js';
import { longestTaskMs } from '../../Browser/tasks.js';

const EVENTS = 10_000;
const TIMED = 1_000;
const CALL_P95_MS_MAX = 0.1;
const TASK_MS_MAX = 50;

const FIELDS = { type: 'box', objectId: 7, duration: 1_200 };

/** Runs in the page. */
function time([calls, fields]) {
  const times = [];
  for (let i = 0; i < calls; i++) {
    const begin = performance.now();
    tracker.trackEvent('annotation_created', fields);
    times.push(performance.now() - begin);
  }
  return times.sort((a, b) => a - b)[calls * 0.95];
}

await play(
  async stage => {
    // No samples of the frame rate: one may come after the page was asked what it has recorded.
    const tab = await stage.open({ sampleRate: 0 });
    assert.ok(await tab.do(() => crossOriginIsolated));
    const longestMs = await longestTaskMs(stage.context.browser(), tab, async () => {
      await tab.track(EVENTS, 'annotation_created', FIELDS);
      await tab.settled();
    });
    const p95Ms = await tab.do(time, [TIMED, FIELDS]);
    await tab.settled();
    assert.ok(longestMs > 0, 'the trace has no times');
    stage.notes.push(`trackEvent: ${p95Ms.toFixed(3)} ms (p95 of ${TIMED}, budget ${CALL_P95_MS_MAX})`);
    stage.notes.push(`longest task: ${longestMs.toFixed(1)} ms of the processor's time (budget ${TASK_MS_MAX})`);
  },
  {
    // What observes takes longer than the tracker, and this page lives until the end.
    observed: false,
    // Only then is the browser's clock finer than 0.1 ms.
    headers: { 'Cross-Origin-Opener-Policy': 'same-origin', 'Cross-Origin-Embedder-Policy': 'require-corp' },
  },
);
