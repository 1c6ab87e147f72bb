// A month ago, a timer tracked events for hours while the user came by five times. They are sent only today.
import { setClock } from '../../Browser/clock.js';
import { play } from '../../Browser/stage.js';
import { until } from '../../Browser/until.js';

const AGE_MS = 30 * 24 * 3_600_000;

/** Runs in the page. Each tick of the timer moves the clock by 61 s. */
function runTimer(ticks) {
  return new Promise(resolve => {
    let left = ticks;
    const timer = setInterval(() => {
      skip(61_000);
      document.body.click();
      document.body.dispatchEvent(new PointerEvent('pointermove', { bubbles: true }));
      tracker.trackEvent('polled', { duration: 61_000, unattended: false });
      tracker.trackEvent('saved', { duration: 200 });
      if (!--left) resolve(clearInterval(timer));
    });
  });
}

await play(async stage => {
  await stage.context.addInitScript(setClock, -AGE_MS);
  const proxy = await stage.proxy();
  await proxy.close();
  const tab = await stage.open({ apiUrl: proxy.url, userId: 'timer' });
  await tab.rest();
  await tab.do(() => {
    globalThis.skipped = 0;
    const { now } = Date;
    Date.now = () => now() + skipped;
    globalThis.skip = ms => {
      skipped += ms;
    };
    globalThis.seen = new Set();
    for (const type of ['pointerdown', 'keydown', 'wheel'])
      addEventListener(type, event => seen.add(event.pointerType ?? type));
  });

  const send = await tab.devTools();
  await send('Emulation.setTouchEmulationEnabled', { enabled: true });
  const at = { x: 50, y: 50 };
  async function click(pointerType) {
    for (const type of ['mousePressed', 'mouseReleased'])
      await send('Input.dispatchMouseEvent', { type, ...at, button: 'left', pointerType });
  }
  const inputs = {
    mouse: () => click('mouse'),
    pen: () => click('pen'),
    keydown: () => send('Input.dispatchKeyEvent', { type: 'keyDown', key: 'a' }),
    wheel: () => send('Input.dispatchMouseEvent', { type: 'mouseWheel', ...at, deltaX: 0, deltaY: 100 }),
    touch: () => send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [at] }),
  };
  for (const [name, input] of Object.entries(inputs)) {
    await input();
    await until(`the page sees ${name}`, () => tab.do(kind => seen.has(kind), name));
    await tab.track(1, `used_${name}`, {});
    await tab.do(runTimer, 20);
  }

  await tab.do(() => skip(-skipped));
  await tab.do(setClock, AGE_MS);
  await proxy.listen();
  await tab.do(() => void tracker.flush());
  await tab.settled();
});
