// Fails if a page has text that isn't a message, or if a translation is missing, unused or has other arguments.
// usage: node tools/i18n/check.js [--write]. With --write, it first adds empty translations and removes unused ones.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { catalogPath, compileMessage, languages, messageId, readCatalog } from './catalogs.js';
import { scan } from './sources.js';

const OPERATOR_FOLDERS = /^src\/(deadLetters|jobs|performance|replays|search)\//;

/** src/i18n/templates.ts defines them. */
const API_TAGS = ['text', 'phrase', 'code', 'control'];

const problems = [];
const used = new Map();
for (const file of readdirSync('src', { recursive: true }).sort()) {
  const path = `src/${file}`;
  if (!/(?<!\.d)\.tsx?$/.test(path)) continue;
  const { messages, plainText } = scan(path, readFileSync(path, 'utf8'));
  if (!OPERATOR_FOLDERS.test(path)) problems.push(...plainText.map(text => `${text} (use t or rich for this text)`));
  for (const { text, given } of messages) {
    if (!used.has(text)) used.set(text, path);
    const lacking = given && namesOf(text).find(name => !given.includes(name));
    if (lacking) problems.push(`${path}: "${text}" gets no value for ${lacking}.`);
  }
}
const byId = new Map([...used.keys()].map(text => [messageId(text), text]));
for (const text of used.keys())
  if (byId.get(messageId(text)) !== text) problems.push(`"${text}" has the id of another message. Reword it.`);

const apiTemplates = new Set(languages().flatMap(tag => Object.keys(readCatalog(tag).api)));
const apiCodes = new Set(languages().flatMap(tag => Object.keys(readCatalog(tag).codes)));
for (const tag of languages()) {
  if (process.argv.includes('--write')) update(tag);
  const { pages, codes, api } = readCatalog(tag);
  for (const text of Object.keys(pages)) if (!used.has(text)) problems.push(`${tag} has an unused message: ${text}`);
  for (const [text, path] of used) {
    if (!pages[text]) problems.push(`${path}: ${tag} lacks "${text}"`);
    else if (`${argumentsOf(text)}` !== `${argumentsOf(pages[text])}`)
      problems.push(`${path}: "${pages[text]}" must have the same arguments as "${text}"`);
  }
  for (const code of apiCodes) if (!codes[code]) problems.push(`codes: ${tag} lacks "${code}"`);
  for (const text of apiTemplates) {
    // A translation may leave out advice that is meant for programs.
    const unknown =
      api[text] && namesOf(api[text]).find(name => !API_TAGS.includes(name) && !text.includes(`{${name}}`));
    if (!api[text]) problems.push(`api: ${tag} lacks "${text}"`);
    else if (unknown) problems.push(`api: "${api[text]}" has the unknown argument ${unknown}.`);
  }
}

for (const problem of problems) console.error(problem);
console.log(`${used.size} messages of pages, ${apiTemplates.size} of the API, ${problems.length} problems.`);
process.exitCode = problems.length ? 1 : 0;

/** @param {string} tag */
function update(tag) {
  const { pages, codes, api } = readCatalog(tag);
  const section = (texts, known) => Object.fromEntries([...texts].map(text => [text, known[text] ?? '']));
  const catalog = {
    pages: section(used.keys(), pages),
    codes: section(apiCodes, codes),
    api: section(apiTemplates, api),
  };
  writeFileSync(catalogPath(tag), `${JSON.stringify(catalog, null, 2)}\n`);
}

/**
 * @param {string} text
 * @returns {string[]} Such as {name}, {count, number}, {unit, select objects other} and <link>, sorted.
 */
function argumentsOf(text) {
  const inNodes = nodes => (Array.isArray(nodes) ? nodes.filter(Array.isArray).flatMap(inNode) : []);
  // A compiled argument is [name], [name, type, branches] or [tag, ...content]. The type 1 is select, and 0 is #.
  function inNode([name, ...rest]) {
    const [type, branches = {}] = rest;
    if (type === undefined) return [`{${name}}`];
    if (typeof type !== 'number' || type === 0) return [`<${name}>`, ...inNodes(rest)];
    const kind = type === 1 ? `select ${Object.keys(branches).sort().join(' ')}` : 'number';
    return [`{${name}, ${kind}}`, ...Object.values(branches).flatMap(inNodes)];
  }
  return [...new Set(inNodes(compileMessage(text)))].sort();
}

/**
 * @param {string} text
 * @returns {string[]}
 */
function namesOf(text) {
  return argumentsOf(text).map(argument => /\w+/.exec(argument)[0]);
}
