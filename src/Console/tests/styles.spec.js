import { findUnscoped } from '../tools/styles.js';
import { expect, test } from './support.js';

const OTHERS = {
  'styles/base.css': '.card, a { color: red; }',
  'other/other.css': '.other { .inner { top: 0; } } @keyframes pulse { to { top: 0; } }',
  'other/Other.tsx': `<p class="plain" /> <p class={isOn ? 'lit' : undefined} />`,
  'page/Page.tsx': '<p class="mine card" />',
};
const check = css => findUnscoped({ ...OTHERS, 'page/page.css': css });

test("a page's style sheet may style anything under a class of its own @journey", () => {
  const css = `/* a, .card { */ .mine .card, .card.mine, dialog:has(.mine) { a, .inner { content: "}"; } }
    @media (width < 1.5em) { .mine :is(th, td) { top: 0; } } @keyframes mine-pulse { to { top: 0; } }`;
  expect(check(css)).toEqual([]);
});

test('a selector that could match on another page is reported @journey', () => {
  const selectors = ['.other > div', '.inner', '.card', '.plain', '.lit', '.mine, a', 'p:not(.mine)', ':is(.mine, p)'];
  for (const selector of [...selectors, '@keyframes pulse'])
    for (const css of [`${selector} { top: 0; }`, `@media print { ${selector} { top: 0; } }`])
      expect(check(css), css).toContainEqual(expect.stringMatching(/^page.page.css: /));
});
