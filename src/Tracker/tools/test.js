// Runs the specs: `npm test`, or `npm test -- queue delivery` for some of them.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const wanted = process.argv.slice(2).map(name => basename(name, '.test.js'));
const specs = readdirSync(join(root, 'tests')).filter(
  file => file.endsWith('.test.js') && (!wanted.length || wanted.includes(basename(file, '.test.js'))),
);
if (specs.length < (wanted.length || 1)) throw new Error(`no such spec among tests/*.test.js: ${wanted.join(' ')}`);

// File by file, so that a spec can load one module of the product.
await build({
  absWorkingDir: root,
  entryPoints: ['src/*.ts'],
  outdir: 'obj',
  format: 'esm',
  sourcemap: 'inline',
  logLevel: 'warning',
});
const files = specs.map(file => join('tests', file));
process.exit(
  spawnSync(process.execPath, ['--test', '--test-reporter=spec', ...files], { cwd: root, stdio: 'inherit' }).status ??
    1,
);
