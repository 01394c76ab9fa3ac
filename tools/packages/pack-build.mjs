/**
 * Packs the server, the SDKs and the command line of a built clone into one small file in `test/compat/builds`, for upgrade tests:
 * `npm run pack:build -- NAME [CLONE]`. The default is this clone.
 *
 * The programs of the threads stay separate. Everything else is bundled except the packages below, which come from the
 * `node_modules` of the clone that runs the build. test/compat/README.md states when to pack a build.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants } from 'node:zlib';

import { build } from 'esbuild';

import { absentPackages, licencesOf, moduleOptions } from '../build/bundling.mjs';

/**
 * Packages that are not bundled: `lmdb` is a binary, `reflect-metadata` changes global state, and the others read files from
 * their own folder.
 */
const outside = ['lmdb', 'reflect-metadata', '@grpc/reflection', 'grpc-health-check', 'pino', 'thread-stream'];

/** The clients of clouds would be a third of the file, and a member loads them only for a mirror or a key in that cloud. */
const cloudClients = ['@aws-sdk/*', '@smithy/*', '@azure/*', '@google-cloud/*', 'google-gax', 'google-auth-library'];

function fail(problem) {
  process.stderr.write(`pack-build: ${problem}\n`);
  process.exit(1);
}

function git(...args) {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' });
  return status === 0 ? stdout.trim() : null;
}

const root = fileURLToPath(new URL('../..', import.meta.url));
const [name, clone = root] = process.argv.slice(2);
if (name === undefined || !/^[a-z0-9][a-z0-9.-]*$/.test(name)) {
  fail('the name of the build is missing: its feature level and a short name, for example level-2-quota');
}
if (!existsSync(join(clone, 'dist/lib/main.js'))) fail(`${clone} is no built clone. Run npm run build in it`);
process.chdir(clone);
const server = JSON.parse(readFileSync('apps/server/package.json', 'utf8'));
const { version } = server;
const workers = Object.keys(server.exports)
  .filter((path) => path.endsWith('-worker'))
  .map((path) => path.slice('./'.length));
const commit = git('rev-parse', 'HEAD');
const { outputFiles, metafile } = await build({
  entryPoints: {
    main: 'apps/server/src/main.ts',
    ...Object.fromEntries(
      workers.map((worker) => [worker, join('apps/server', server.exports[`./${worker}`]['@env-cli/source'])]),
    ),
    // The folder of the SDK differs between versions.
    sdk: 'node_modules/@env-cli/client/src/index.ts',
    cli: 'apps/cli/src/main.ts',
  },
  ...moduleOptions,
  absWorkingDir: process.cwd(),
  outdir: 'dist',
  write: false,
  minify: true,
  keepNames: true,
  target: 'node24',
  conditions: ['@env-cli/source'],
  external: [...outside, ...cloudClients, ...absentPackages],
  metafile: true,
});
const files = Object.fromEntries(outputFiles.map(({ path, text }) => [`dist/${path.split(/[\\/]/).at(-1)}`, text]));
// The SDKs for Python and Go and the provider for Terraform are released as sources.
for (const path of git('ls-files', 'sdk')?.split('\n') ?? []) {
  if (path !== '' && !/_test\.go$|\/test_\w+\.py$/.test(path)) files[path] = readFileSync(path, 'utf8');
}
files['THIRD-PARTY-LICENSES.txt'] = licencesOf(Object.keys(metafile.inputs));
files['package.json'] = JSON.stringify({
  // The threads find their programs under the name of the workspace, as they do in the clone.
  name: '@env-cli/server',
  version,
  type: 'module',
  exports: {
    ...Object.fromEntries(workers.map((worker) => [`./${worker}`, `./dist/${worker}.js`])),
    './package.json': './package.json',
  },
});
const text = Buffer.from(JSON.stringify({ format: 1, name, commit, version, files }));
const packed = brotliCompressSync(text, {
  params: {
    [constants.BROTLI_PARAM_QUALITY]: 11,
    [constants.BROTLI_PARAM_LGWIN]: 24,
    [constants.BROTLI_PARAM_SIZE_HINT]: text.length,
  },
});
const folder = join(root, 'test/compat/builds');
mkdirSync(folder, { recursive: true });
const file = join(folder, `${name}.json.br`);
writeFileSync(file, packed);
process.stdout.write(`${file}: ${packed.length} bytes, ${Object.keys(files).length} files\n`);
