/** Builds the layer for AWS Lambda and prints its path. docs/platforms/serverless.md describes the options. */
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { build } from 'esbuild';

import { bundleSts } from '../build/bundle-sts.mjs';
import { licencesOf, moduleOptions, stsFile } from '../build/bundling.mjs';

function fail(message) {
  process.stderr.write(`pack:lambda: ${message}\n`);
  process.exit(1);
}

function readFlags() {
  const text = { type: 'string' };
  try {
    return parseArgs({ options: { ca: text, node: text, out: text, 'no-zip': { type: 'boolean' } } }).values;
  } catch (error) {
    return fail(`${error.message}. The options are --ca FILE, --node FILE, --out DIRECTORY and --no-zip.`);
  }
}

const flags = readFlags();
const [node, ca] = [flags.node ?? process.execPath, flags.ca].map(
  (path) => path && (existsSync(path) ? realpathSync(path) : fail(`${path} does not exist.`)),
);
const program = readFileSync(node);
// The field `e_machine` of the ELF header.
const architecture = program.toString('latin1', 1, 4) === 'ELF' && { 62: 'x86_64', 183: 'arm64' }[program[18]];
if (!architecture) fail(`${node} is not a program for Lambda. Unpack Node.js 26 for Linux, and pass its bin/node with --node.`);
// Node.js needs this library, which the runtimes of Lambda can lack. ldd knows only programs of this machine.
const library = [
  join(node, '../libatomic.so.1'),
  /libatomic\S* => (\/\S+)/.exec(spawnSync('ldd', [node], { encoding: 'utf8' }).stdout)?.[1],
].find((path) => path !== undefined && existsSync(path));
if (library === undefined && program.includes('libatomic.so.1'))
  fail(`${node} needs libatomic.so.1. Copy that file for ${architecture} beside it, such as from Debian's package libatomic1.`);
const pem = ca && readFileSync(ca, 'utf8');
if (ca && (!pem.includes('BEGIN CERTIFICATE') || pem.includes('PRIVATE KEY')))
  fail(`${ca} must contain only certificates (PEM). Use ca.pem.`);

const layer = resolve(flags.out ?? 'dist', `env-cli-lambda-${architecture}`);
const home = join(layer, 'env-cli');
process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
// Lambda runs the layer as another user.
process.umask(0o022);
for (const path of [layer, `${layer}.zip`]) rmSync(path, { recursive: true, force: true });

const options = { ...moduleOptions, absWorkingDir: process.cwd(), conditions: ['@env-cli/source'], metafile: true };
const { metafile } = await build({ ...options, entryPoints: { main: 'apps/cli/src/programs/lambda/index.ts' }, outdir: home });
const sts = await bundleSts();
writeFileSync(join(home, stsFile), sts.content);
writeFileSync(join(home, 'package.json'), '{ "type": "module" }\n');
writeFileSync(join(home, 'THIRD-PARTY-LICENSES.txt'), licencesOf([...Object.keys(metafile.inputs), ...sts.inputs]));

mkdirSync(join(layer, 'extensions'));
const nodeLicence = join(node, '../../LICENSE');
for (const [from, to, mode] of [
  ['deploy/lambda/extension.sh', 'extensions/env-cli', 0o755],
  ['deploy/lambda/wrapper.sh', 'env-cli/wrapper', 0o755],
  [node, 'env-cli/node', 0o755],
  ...(library ? [[library, 'env-cli/libatomic.so.1', 0o644]] : []),
  ['LICENSE', 'env-cli/LICENSE', 0o644],
  ...(existsSync(nodeLicence) ? [[nodeLicence, 'env-cli/NODE-LICENSE', 0o644]] : []),
  ...(ca ? [[ca, 'env-cli/ca.pem', 0o644]] : []),
]) {
  copyFileSync(from, join(layer, to));
  chmodSync(join(layer, to), mode);
}

if (!flags['no-zip'] && spawnSync('zip', ['-qrX', `${layer}.zip`, '.'], { cwd: layer, stdio: 'inherit' }).status !== 0)
  fail(`the program zip is missing or has failed. The files of the layer are in ${layer}.`);
process.stdout.write(`${layer}${flags['no-zip'] ? '' : '.zip'}\n`);
