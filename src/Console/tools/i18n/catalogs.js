// Reads the files in locales, and compiles messages.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import compile from 'icu-minify/compile';

/** @returns {string[]} */
export function languages() {
  const tags = readdirSync('locales').flatMap(file => (file.endsWith('.json') ? basename(file, '.json') : []));
  const invalid = tags.find(tag => !/^[a-z]{2,3}(-[A-Z][a-z]{3})?(-([A-Z]{2}|\d{3}))?$/.test(tag));
  if (invalid) throw new Error(`${catalogPath(invalid)} must be named by a language tag, such as de or pt-BR.`);
  return tags;
}

/** @type {(tag: string) => string} */
export const catalogPath = tag => `locales/${tag}.json`;

/**
 * @param {string} tag
 * @returns {Record<'pages' | 'codes' | 'api', Record<string, string>>} The translations by English text or code.
 */
export function readCatalog(tag) {
  try {
    // The decoder drops a byte order mark, and rejects a file that was saved in another encoding.
    const text = new TextDecoder('utf-8', { fatal: true }).decode(readFileSync(catalogPath(tag)));
    return { pages: {}, codes: {}, api: {}, ...JSON.parse(text) };
  } catch (error) {
    throw new Error(`${catalogPath(tag)} must be JSON in UTF-8. ${error.message}`);
  }
}

/**
 * Short ids keep the English text out of the downloaded catalog.
 * @type {(text: string) => string}
 */
export const messageId = text => createHash('sha256').update(text).digest('base64url').slice(0, 5);

/**
 * @param {string} text A prefix such as `verb::` tells equal English texts apart, and isn't shown.
 * @returns {import('icu-minify/format').CompiledMessage}
 */
export function compileMessage(text) {
  // The formatter would ignore these, or use the browser's time zone.
  if (/\{\s*\w+\s*,\s*(date|time|number\s*,\s*\w|plural\s*,\s*offset)/.test(text))
    throw new Error(`"${text}" must not have a date, a time, a named number style or an offset. Pass formatted text.`);
  try {
    return compile(text.replace(/^[a-z ]+::/, ''));
  } catch (error) {
    throw new Error(`"${text}" is not valid ICU MessageFormat: ${error.message}`);
  }
}
