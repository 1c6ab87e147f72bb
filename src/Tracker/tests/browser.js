// What the product needs of a browser, in Node.js. Imported before the product's modules.
import FakeTimers from '@sinonjs/fake-timers';
import 'fake-indexeddb/auto';

const define = (name, value) => Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
const page = new EventTarget();

define('navigator', {});
define('location', { origin: 'https://tool.example' });
define(
  'document',
  Object.assign(new EventTarget(), { hidden: false, readyState: 'complete', baseURI: 'https://tool.example/app/' }),
);
define('localStorage', {});
define('sessionStorage', {});
define('close', () => undefined);
define('dispatchEvent', page.dispatchEvent.bind(page));
define('addEventListener', page.addEventListener.bind(page));

/** Warnings of the product, which are no output of the tests. */
export const warnings = [];
console.warn = warning => warnings.push(warning);

/** 2026-12-10, 10:00 UTC. IndexedDB goes on by `setImmediate`, which stays real. */
export const clock = FakeTimers.install({
  now: Date.UTC(2026, 11, 10, 10),
  toFake: ['Date', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'],
});

/** 50 frames a second. */
define('requestAnimationFrame', draw => setTimeout(() => draw(performance.now()), 20));

const turn = () => new Promise(resolve => setImmediate(resolve));

/** Lets promises and IndexedDB do what they can without time passing. */
export async function settle() {
  for (let i = 0; i < 150; i++) await turn();
}

/** In steps, so that what one timer starts is done when the next is due. */
export async function pass(ms) {
  for (let left = ms; left > 0; left -= 1000) {
    clock.tick(Math.min(left, 1000));
    await settle();
  }
}

export async function until(condition) {
  for (let i = 0; i < 20_000; i++) {
    if (await condition()) return;
    await turn();
  }
  throw new Error(`never came true: ${condition}`);
}

/** The user's own input, unlike an event that a script dispatches. */
export function input(type = 'keydown') {
  const event = new Event(type);
  dispatchEvent(Object.defineProperty(event, 'isTrusted', { value: true }));
}

export const hide = hidden => {
  document.hidden = hidden;
  document.dispatchEvent(new Event('visibilitychange'));
};
