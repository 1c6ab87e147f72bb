// Fails if dist is not what the sources build, or if a browser would load more than the budget.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
// pako is pinned, because the output of node:zlib differs between builds of Node.js.
import { gzip } from 'pako';
import { build } from 'vite';

const BYTES_MAX = 120_000;

const readFolder = folder => new Map(readdirSync(folder).map(name => [name, readFileSync(join(folder, name))]));

const outDir = mkdtempSync(join(tmpdir(), 'console-'));
await build({ logLevel: 'warn', build: { outDir, emptyOutDir: true } });
const [built, committed] = [readFolder(outDir), readFolder('dist')];
rmSync(outDir, { recursive: true });

const problems = [...new Set([...built.keys(), ...committed.keys()])]
  .filter(name => !built.has(name) || !committed.get(name)?.equals(built.get(name)))
  .map(name => `dist/${name} is out of date. Run npm run build in src/Console.`);
const bytes = [...built.values()].reduce((sum, file) => sum + gzip(file, { level: 9 }).length, 0);
console.log(`The console is ${bytes} bytes with gzip. The budget is ${BYTES_MAX}.`);
if (bytes > BYTES_MAX) problems.push(`The console exceeds its budget by ${bytes - BYTES_MAX} bytes.`);

for (const problem of problems) console.error(problem);
process.exitCode = problems.length ? 1 : 0;
