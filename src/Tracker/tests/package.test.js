import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const compiler = fileURLToPath(new URL('../node_modules/typescript/bin/tsc', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'tracker-package-'));
after(() => rmSync(folder, { recursive: true }));

/** The first example of the page, which the package's README also shows. */
const example = /```js\n(.*?)```/s;
const lines = example.exec(readFileSync(join(repository, 'docs/send/tracker.md'), 'utf8'))[1];

const run = (command, ...words) =>
  execFileSync(command, words, { cwd: join(folder, 'project'), encoding: 'utf8', stdio: 'pipe' });

function installed(from) {
  rmSync(join(folder, 'project'), { recursive: true, force: true });
  mkdirSync(join(folder, 'project'));
  writeFileSync(join(folder, 'project/package.json'), '{"type":"module"}');
  run('npm', 'install', '--no-audit', '--no-fund', from);
}

test("The package's README shows the same lines", () =>
  assert.equal(example.exec(readFileSync(join(repository, 'src/Tracker/README.md'), 'utf8'))[1], lines));

for (const [what, address] of [
  ['a package made here', () => packed()],
  ['a git address', () => `git+file://${repository}`],
])
  test(`The first lines run and are well typed in a new project with ${what}`, () => {
    installed(address());
    writeFileSync(join(folder, 'project/page.ts'), lines);
    run(
      process.execPath,
      compiler,
      '--strict',
      '--module',
      'nodenext',
      '--target',
      'es2022',
      '--lib',
      'es2022,dom',
      'page.ts',
    );
    assert.equal(run(process.execPath, 'page.js'), '');
  });

function packed() {
  execFileSync(process.execPath, ['src/Tracker/tools/pack.js', folder], { cwd: repository, stdio: 'pipe' });
  return join(
    folder,
    readdirSync(folder).find(file => file.endsWith('.tgz')),
  );
}
