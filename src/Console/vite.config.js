import { readdirSync, readFileSync } from 'node:fs';
import { defineConfig } from 'vite';
import { messages } from './tools/i18n/plugin.js';

const read = path => readFileSync(new URL(path, import.meta.url), 'utf8');

/** The licenses of the bundled packages require their text to ship with the console. */
const licenses = {
  name: 'licenses',
  generateBundle() {
    const texts = Object.keys(JSON.parse(read('package.json')).dependencies).map(name => {
      const folder = `node_modules/${name}/`;
      const file = readdirSync(new URL(folder, import.meta.url)).find(entry => /^license/i.test(entry));
      return `${name}\n\n${read(folder + file)
        .replaceAll('\r', '')
        .trim()}\n`;
    });
    this.emitFile({ type: 'asset', fileName: 'licenses.txt', source: texts.join('\n\n') });
  },
};

/** Charts inherit the page's font, so uPlot's long list of fonts is left out. */
const chartFont = {
  name: 'chart-font',
  enforce: 'pre',
  transform: (code, id) => (id.endsWith('uPlot.min.css') ? code.replace(/font-family:[^;]*;/, '') : null),
};

/** uPlot fails to load if the browser's language isn't a valid tag, such as C. The charts format their own numbers. */
const chartLanguage = {
  name: 'chart-language',
  transform: (code, id) => (id.endsWith('uPlot.esm.js') ? code.replace('nav.language', "'en'") : null),
};

export default defineConfig(({ command }) => ({
  // Relative links also work behind a proxy that adds a path prefix.
  base: command === 'build' ? './' : '/console/',
  plugins: [licenses, chartFont, chartLanguage, messages],
  server: { proxy: { '/api': process.env.INGEST_URL ?? 'http://127.0.0.1:8080' } },
  build: {
    // The Content-Security-Policy allows no data: URLs.
    assetsInlineLimit: 0,
    modulePreload: false,
    cssCodeSplit: false,
    rolldownOptions: {
      output: {
        // Fixed names keep the diff of dist small. Browsers revalidate the files by their ETag.
        entryFileNames: 'console.js',
        assetFileNames: ({ names }) => (names[0].endsWith('.css') ? 'index.css' : '[name][extname]'),
        // A tab that was opened before an upgrade must not load code of the new release.
        chunkFileNames: '[name]-[hash].js',
        // What most pages share is one download. It must not be loaded before the language, so "base" is apart.
        codeSplitting: {
          groups: [
            { name: 'base', test: /shell\/(location|theme)|i18n\/(language|messages)\.ts|preload-helper/, priority: 1 },
            { name: 'shell', test: /Console\/src\/(api\/|ui\/(?![Cc]hart)|shell\/(?!start))/ },
          ],
        },
      },
    },
  },
}));
