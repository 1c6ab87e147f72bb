import { Activity } from './activity.js';
import { errorFields } from './errors.js';
import { BEAT_MS, ERRORS_MAX } from './limits.js';
import { PerformanceWatch, type Track } from './performanceWatch.js';

/** What a page tells of itself: active time, performance, errors. */
export class Measuring {
  readonly activity: Activity;
  readonly #stopped = new AbortController();

  /** @param share Of the samples of performance, 0 to 1. */
  constructor(track: Track, share = 1, saves?: RegExp) {
    const activity = new Activity(Date.now(), (end, duration) =>
      track('user_interaction', { action: 'heartbeat', duration }, end),
    );
    this.activity = activity;
    const { signal } = this.#stopped;

    let errors = 0;
    const onError = (thrown: unknown) => {
      const fields = errorFields(thrown);
      // Browsers report as an error that a layout took two rounds.
      if (!/^ResizeObserver loop/.test(fields.message) && errors++ < ERRORS_MAX) track('error', fields);
    };
    addEventListener('error', event => onError(event.error ?? event), { signal });
    addEventListener('unhandledrejection', event => onError(event.reason), { signal });

    const watch = new PerformanceWatch(track, saves);
    const timer = setInterval(() => {
      errors = 0;
      activity.tell();
      if (!document.hidden && !activity.isIdle(Date.now()) && Math.random() < share) watch.sample();
    }, BEAT_MS);
    signal.onabort = () => {
      clearInterval(timer);
      watch.stop();
    };
  }

  stop(): void {
    this.activity.tell();
    this.#stopped.abort();
  }
}
