// All style sheets are bundled into one file, so a rule applies on every page. This check keeps a page's rules to its
// own folder: each of its outermost selectors needs a class that no other folder styles or uses.
import { globSync, readFileSync } from 'node:fs';

/** These folders define the classes that every page may use. */
const SHARED = ['styles', 'ui', 'shell'];

const folderOf = path => path.split('/')[0];
const classesIn = css => css.match(/(?<=\.|@keyframes )[a-z][\w-]*/gi) ?? [];

/** @param files The text of each style sheet and component, by its path below src. */
export function findUnscoped(files) {
  const names = Object.entries(files).map(([path, text]) => [path, new Set(namesIn(path, text))]);
  const otherUser = (sheet, name) =>
    names.find(
      ([path, used]) => used.has(name) && (path.endsWith('.css') ? path !== sheet : folderOf(path) !== folderOf(sheet)),
    )?.[0];

  return Object.keys(files)
    .filter(path => path.endsWith('.css') && !SHARED.includes(folderOf(path)))
    .flatMap(sheet =>
      selectorsIn(files[sheet]).flatMap(({ selector, isNested }) => {
        // A class in :not(), :is() or :where() doesn't have to be on the page.
        const required = classesIn(selector.replace(/:(not|is|where)\((?:[^()]|\([^()]*\))*\)/g, ''));
        if (isNested || required.some(name => !otherUser(sheet, name))) return [];
        const clashes = required.map(name => ` ${name} is also in ${otherUser(sheet, name)}.`).join('');
        return `${sheet}: ${selector} needs a class that only this sheet and its folder use.${clashes}`;
      }),
    );
}

function namesIn(path, text) {
  if (path.endsWith('.css')) return selectorsIn(text).flatMap(({ selector }) => classesIn(selector));
  const attributes = text.match(/(?<=\bclass=)("[^"]*"|\{(?:[^{}]|\{[^{}]*\})*\})/g) ?? [];
  return attributes.flatMap(value => value.match(/(["'`]).*?\1/g) ?? []).flatMap(words => words.match(/[\w-]+/g) ?? []);
}

/** The name of an animation is global too, so @keyframes counts as a selector. */
function selectorsIn(css) {
  const [selectors, open] = [[], []];
  const code = css.replace(/\/\*.*?\*\//gs, '').replace(/"[^"]*"/g, '""');
  for (const [, text, end] of code.matchAll(/([^{};]*)([{};])/g)) {
    if (end === '}') open.pop();
    if (end !== '{') continue;
    const isRule = !/^\s*@(?!keyframes)/.test(text);
    // A comma inside parentheses doesn't start another selector.
    for (const selector of isRule ? text.split(/,(?![^()]*\))/) : [])
      selectors.push({ selector: selector.trim(), isNested: open.includes(true) });
    open.push(isRule);
  }
  return selectors;
}

if (import.meta.main) {
  const paths = globSync('**/*.{css,tsx}', { cwd: 'src' });
  const problems = findUnscoped(Object.fromEntries(paths.map(path => [path, readFileSync(`src/${path}`, 'utf8')])));
  for (const problem of problems) console.error(problem);
  process.exitCode = problems.length ? 1 : 0;
}
