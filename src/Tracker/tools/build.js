// Makes what is published: `node tools/build.js [folder]`, dist by default.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const entries = ['index', 'editors', 'vue'];

export async function buildTo(folder) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const shared = {
    absWorkingDir: root,
    bundle: true,
    minify: true,
    // Browsers of spring 2022 and later.
    target: ['chrome94', 'firefox93', 'safari15.4'],
    // The sources use the long names; the equivalent globals make the bundle smaller.
    define: { 'Number.NaN': 'NaN', 'Number.parseInt': 'parseInt' },
    legalComments: 'none',
    logLevel: 'warning',
  };
  await build({ ...shared, entryPoints: ['src/index.ts'], format: 'esm', outfile: join(folder, 'index.js') });
  await build({ ...shared, entryPoints: ['src/script.ts'], format: 'iife', outfile: join(folder, 'tracker.js') });
  // Adapters import the core instead of holding a copy: a page has one tracker.
  const core = { name: 'core', setup: plugin => plugin.onResolve({ filter: /^\.\/index\.js$/ }, () => external) };
  const external = { path: './index.js', external: true };
  for (const adapter of entries.slice(1))
    await build({
      ...shared,
      entryPoints: [`src/${adapter}.ts`],
      format: 'esm',
      outfile: join(folder, `${adapter}.js`),
      plugins: [core],
    });
  // The page that Ingest serves at /demo.
  await build({ ...shared, entryPoints: ['demo/demo.ts'], format: 'iife', outfile: join(folder, 'demo.js') });
  declare(folder);
}

/** Types of the entries, and of what they refer to; those of the inside stay here. */
function declare(folder) {
  const all = mkdtempSync(join(tmpdir(), 'tracker-'));
  try {
    execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', root, '--outDir', all], {
      stdio: 'inherit',
    });
    const wanted = new Set(entries);
    // A set also yields what is added while it is read.
    for (const name of wanted) {
      copyFileSync(join(all, 'src', `${name}.d.ts`), join(folder, `${name}.d.ts`));
      const text = readFileSync(join(all, 'src', `${name}.d.ts`), 'utf8');
      for (const [, other] of text.matchAll(/from '\.\/(\w+)\.js'/g)) wanted.add(other);
    }
  } finally {
    rmSync(all, { recursive: true });
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildTo(process.argv[2] ?? join(root, 'dist'));
