/**
 * Prepares a clone: installs packages of the lock file and generates code from `proto/`. Each step runs only if its inputs
 * changed. npm runs this script before all others, on any version of Node.js, so it is plain JavaScript without dependencies. It
 * also installs the Node.js version that the project runs on.
 *
 * With the argument `build`, `package` or `test`, it installs only the packages for that purpose. Without one, it installs all.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { filesUnder, isCurrent, once } from './stamps.mjs';

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));

/** For each purpose, the flags with which npm installs its packages, and the workspaces whose tools show that they are installed. */
const purposes = {
  build: { flags: ['--workspace=apps', '--workspace=tools/build'], tools: ['tools/build'] },
  package: { flags: ['--include-workspace-root', '--workspace=apps', '--workspace=tools/build'], tools: ['tools/build', '.'] },
  test: {
    flags: [
      '--include-workspace-root',
      ...['apps', 'libs/*', 'libs/mirrors/providers', 'test', 'tools/build'].map((path) => `--workspace=${path}`),
    ],
    tools: ['tools/build', '.', 'test'],
  },
  all: { flags: [], tools: ['tools/build', '.', 'test', 'tools/checks'] },
};

function fail(what, next) {
  process.stderr.write(`setup: ${what}\nsetup: ${next}\n`);
  process.exit(1);
}

const installedStamp = 'node_modules/.installed';
const lock = () => createHash('sha256').update(readFileSync('package-lock.json')).update(`${process.platform}-${process.arch}`);

const [major] = process.versions.node.split('.').map(Number);
if (major < 20) fail(`Node.js ${process.versions.node} is too old`, 'install Node.js 20 or newer and try again');

if (process.argv.includes('--installed')) {
  // tools/setup/prepare.mjs passes this flag after `npm ci` and `npm install`.
  writeFileSync(installedStamp, lock().digest('hex'));
  process.exit(0);
}

const [purposeName = 'all'] = process.argv.slice(2);
if (!Object.hasOwn(purposes, purposeName)) fail(`'${purposeName}' is no purpose`, 'pass build, package, test or nothing');
const { flags, tools } = purposes[purposeName];

function hasToolsOf(workspace) {
  const { devDependencies } = JSON.parse(readFileSync(join(workspace, 'package.json'), 'utf8'));
  const isInstalled = (name) => ['.', workspace].some((folder) => existsSync(join(folder, 'node_modules', name)));
  return Object.keys(devDependencies).every(isInstalled);
}

// `npm ci` empties node_modules. `npm install` only adds packages, so a cluster that runs from this clone keeps its files.
const command = isCurrent(installedStamp, lock()) ? ['install', '--no-save'] : ['ci'];
if (!tools.every(hasToolsOf)) rmSync(installedStamp, { force: true });

await once(installedStamp, lock(), () => {
  const began = performance.now();
  process.stderr.write('setup: installing packages from npm\n');
  // `error`: npm runs on the machine's Node.js here, and would warn about every tool that needs a newer one.
  const args = [...command, ...flags, '--include=dev', '--ignore-scripts', '--prefer-offline', '--loglevel=error'];
  const npm = process.env['npm_execpath'];
  // This script may run while npm packs the repository (tools/setup/prepare.mjs). The npm below must neither pack it again nor install
  // globally, although `npm install --global <Git URL>` passes that setting on.
  const { npm_package_resolved: _packed, ...env } = process.env;
  const options = { stdio: ['ignore', 2, 2], env: { ...env, npm_config_global: 'false', npm_config_location: 'project' } };
  const { status } = npm
    ? spawnSync(process.execPath, [npm, ...args], options)
    : spawnSync('npm', args, { ...options, shell: process.platform === 'win32' });
  if (status !== 0) {
    fail(
      'the npm packages could not be installed; the message of npm is above',
      'check that the npm registry is reachable and that the disk has free space, then try again',
    );
  }
  if (/libatomic/.test(spawnSync('node_modules/.bin/node', ['--version'], { encoding: 'utf8' }).stderr))
    fail('the Node.js of this project needs libatomic', 'install the package libatomic1 or libatomic, then try again');
  process.stderr.write(`setup: installed in ${Math.round((performance.now() - began) / 1000)} s\n`);
});

const generated = 'libs/api/wire/src/gen';
const schema = createHash('sha256').update(readFileSync('buf.gen.yaml')).update(readFileSync('buf.yaml')).update(lock().digest());
for (const file of [...filesUnder('proto'), ...filesUnder('libs/api/wire/openapi')])
  schema.update(file).update(readFileSync(file));
await once(join(generated, '.generated'), schema, () => {
  // The second folder is left in a clone that was set up for 0.8.0.
  for (const folder of [generated, 'libs/wire/src/gen']) rmSync(folder, { recursive: true, force: true });
  const path = `${join(process.cwd(), 'node_modules', '.bin')}${process.platform === 'win32' ? ';' : ':'}${process.env['PATH']}`;
  const { status } = spawnSync('buf', ['generate'], {
    stdio: ['ignore', 2, 2],
    env: { ...process.env, PATH: path },
    shell: process.platform === 'win32',
  });
  if (status !== 0)
    fail(
      'no code could be generated from proto/; the message of buf generate is above',
      'correct the .proto file that it names, then try again',
    );
});
