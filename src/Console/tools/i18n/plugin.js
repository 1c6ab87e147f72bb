import { resolve } from 'node:path';
import { catalogPath, compileMessage, languages, messageId, readCatalog } from './catalogs.js';
import { scan } from './sources.js';

const MODULE = 'virtual:catalogs';

/**
 * Compiles the messages during the build, so that browsers need no parser. Each section of a catalog is one download.
 * @type {import('vite').Plugin}
 */
export const messages = {
  name: 'messages',
  enforce: 'pre',
  resolveId: id => (id.startsWith(MODULE) ? `\0${id}` : null),

  load(id) {
    if (!id.startsWith(`\0${MODULE}`)) return null;
    const [, section, tag] = /\/(pages|codes|api)-(.+)/.exec(id) ?? [];
    if (!tag) {
      const loaders = language =>
        ['pages', 'codes', 'api'].map(name => `${name}: () => import('${MODULE}/${name}-${language}')`);
      return `export const catalogs = {${languages().map(language => `'${language}': {${loaders(language)}}`)}};`;
    }
    this.addWatchFile(resolve(catalogPath(tag)));
    const entries = Object.entries(readCatalog(tag)[section])
      .filter(([, translation]) => translation)
      .map(([key, text]) => [
        section === 'pages' ? messageId(key) : key,
        section === 'codes' ? text : compileMessage(text),
      ]);
    return `export default ${JSON.stringify(Object.fromEntries(entries))};`;
  },

  transform(code, id) {
    if (!/\.tsx?$/.test(id)) return null;
    return scan(id, code).messages.reduceRight(
      (result, { text, start, end }) =>
        result.slice(0, start) + JSON.stringify([messageId(text), compileMessage(text)]) + result.slice(end),
      code,
    );
  },
};
