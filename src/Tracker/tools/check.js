// Fails if dist is not what the sources make, or if a file is larger than its budget.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzip } from 'pako';
import { buildTo } from './build.js';

const BYTES_MAX = { 'index.js': 9_200, 'tracker.js': 9_200, 'editors.js': 3_000, 'vue.js': 3_000, 'xtreme1.js': 3_000 };

const dist = fileURLToPath(new URL('../dist', import.meta.url));
const fresh = mkdtempSync(join(tmpdir(), 'tracker-'));
const problems = [];
try {
  await buildTo(fresh);
  for (const file of new Set([...readdirSync(fresh), ...readdirSync(dist)])) {
    const [made, kept] = [fresh, dist].map(folder => {
      try {
        return readFileSync(join(folder, file), 'utf8');
      } catch {
        return undefined;
      }
    });
    if (made !== kept) problems.push(`dist/${file} is not what the sources make: run npm run build in src/Tracker`);
  }
  for (const [file, max] of Object.entries(BYTES_MAX)) {
    // pako is pinned. The output of node:zlib differs by some bytes between builds of Node.js.
    const bytes = gzip(readFileSync(join(fresh, file)), { level: 9 }).length;
    console.log(`${file}: ${bytes} bytes with gzip, of ${max}`);
    if (bytes > max) problems.push(`${file} has ${bytes - max} bytes too many`);
  }
} finally {
  rmSync(fresh, { recursive: true });
}
for (const problem of problems) console.error(problem);
process.exitCode = problems.length ? 1 : 0;
