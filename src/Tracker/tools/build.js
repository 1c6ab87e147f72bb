// Makes what is published: `node tools/build.js [folder]`, dist by default.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { minify } from 'terser';

const root = fileURLToPath(new URL('..', import.meta.url));
const entries = ['index', 'editors', 'vue', 'xtreme1'];

/**
 * Members of the core's internal classes, which the build shortens. A name must not be listed if it is also part of the
 * public API, of a request or response, or of a browser API that the core uses.
 */
const INTERNAL_MEMBERS = `
  acknowledge activity budget charactersMax choose current deliveries depth done drop end entriesMax events givesUp
  hasLeft hurry id isCustom isIdle isUnopened keptAlive leave mark oldest onSameTenant onStretch options otherKeys
  prefix purge putAtOnce recent refusal refuse remove retryAfterMs sameTenantKeys sample see send sender sentAt take
  takeOver takeOverShared tell text texts total track until urgent`;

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
  await buildCore({ ...shared, entryPoints: ['src/index.ts'], format: 'esm' }, join(folder, 'index.js'));
  await buildCore({ ...shared, entryPoints: ['src/script.ts'], format: 'iife' }, join(folder, 'tracker.js'));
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

/** The core has a size limit. A second pass with terser makes esbuild's output 2 % smaller after gzip. */
async function buildCore(options, file) {
  const mangleProps = new RegExp(`^(${INTERNAL_MEMBERS.trim().split(/\s+/).join('|')})$`);
  const { outputFiles } = await build({ ...options, mangleProps, write: false });
  const { code } = await minify(outputFiles[0].text, {
    ecma: 2020,
    module: options.format === 'esm',
    compress: { passes: 2, inline: false, pure_getters: true, sequences: false },
  });
  writeFileSync(file, `${code}\n`);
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
