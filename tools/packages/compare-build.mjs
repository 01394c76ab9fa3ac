/**
 * Shows that a file in `test/compat/builds` contains what its commit builds: `npm run compare:build -- NAME`. Builds the commit in
 * a temporary clone, packs it with the tools that packed the stored file, and compares all files. Needs the whole Git history.
 */
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';

import { run } from './npm-pack.mjs';

const [name = ''] = process.argv.slice(2);
const file = `test/compat/builds/${name}.json.br`;
if (!existsSync(file)) {
  process.stderr.write(`compare:build: there is no build '${name}'. test/compat/README.md lists the names\n`);
  process.exit(2);
}
const read = (folder) => JSON.parse(brotliDecompressSync(readFileSync(join(folder, file))));
const stored = read('.');
const packingCommit = run('git', ['log', '-1', '--format=%H', '--', file]).trim();

const cwd = mkdtempSync(join(tmpdir(), 'env-cli-compare-'));
try {
  run('git', ['clone', '--quiet', '--no-checkout', '.', cwd]);
  run('git', ['checkout', '--quiet', stored.commit], { cwd });
  for (const script of ['setup', 'build']) run('npm', ['run', script], { cwd, shell: process.platform === 'win32' });
  run('git', ['checkout', '--quiet', packingCommit, '--', 'tools'], { cwd });
  rmSync(join(cwd, file), { force: true });
  // The folder of the script differs between commits.
  run(process.execPath, [globSync('tools/**/pack-build.mjs', { cwd }).toSorted().at(-1), name], { cwd });
  const { files } = read(cwd);
  const differing = Object.keys({ ...stored.files, ...files }).filter((path) => stored.files[path] !== files[path]);
  const result = differing.length === 0 ? 'all files equal' : `${differing.join(', ')} differ from`;
  process.stdout.write(`${name}: ${result} a new build of ${stored.commit}\n`);
  process.exitCode = differing.length === 0 ? 0 : 1;
} finally {
  rmSync(cwd, { recursive: true });
}
