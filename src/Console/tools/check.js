// Fails if dist is not what the sources build, or if any first page would load more than the budget.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
// pako is pinned, because the output of node:zlib differs between builds of Node.js.
import { gzip } from 'pako';
import { build } from 'vite';

const BYTES_MAX = 120_000;

const readFolder = folder => new Map(readdirSync(folder).map(name => [name, readFileSync(join(folder, name))]));

const outDir = mkdtempSync(join(tmpdir(), 'console-'));
const { output } = await build({ logLevel: 'warn', build: { outDir, emptyOutDir: true } });
const [built, committed] = [readFolder(outDir), readFolder('dist')];
rmSync(outDir, { recursive: true });

const problems = [...new Set([...built.keys(), ...committed.keys()])]
  .filter(name => !built.has(name) || !committed.get(name)?.equals(built.get(name)))
  .map(name => `dist/${name} is out of date. Run npm run build in src/Console.`);
const chunks = new Map(output.filter(file => file.type === 'chunk').map(chunk => [chunk.fileName, chunk]));
const bytes = Math.max(...[...chunks.keys()].map(bytesToShow));
console.log(`The largest page is ${bytes} bytes with gzip. The budget is ${BYTES_MAX}.`);
if (bytes > BYTES_MAX) problems.push(`The console exceeds its budget by ${bytes - BYTES_MAX} bytes.`);

for (const problem of problems) console.error(problem);
process.exitCode = problems.length ? 1 : 0;

/**
 * What a browser with an empty cache loads before it shows a page in English. The licenses and the template are only
 * downloads. tests/roles.spec.js measures whole pages in each language.
 */
function bytesToShow(script) {
  const assets = [...built.keys()].filter(name => !/\.(js|txt|xlsx)$/.test(name) || name.startsWith('start-'));
  const names = new Set(['console.js', script, ...assets]);
  for (const name of names) for (const imported of chunks.get(name)?.imports ?? []) names.add(imported);
  return [...names].reduce((sum, name) => sum + gzip(built.get(name), { level: 9 }).length, 0);
}
