/**
 * `npm run release -- TAG`: writes the packages, the image, the chart, env-cli-run and their checksums into `dist/release`, and
 * prints their paths. Needs Go, Helm and Docker. Uploads nothing.
 */
import {
  createReadStream,
  createWriteStream,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { createGzip } from 'node:zlib';

import { checksumLine, run } from './npm-pack.mjs';

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
const folder = 'dist/release';
const platforms = ['linux-x64', 'linux-arm64', 'linux-armv7', 'macos-x64', 'macos-arm64'];

function fail(exitCode, message) {
  process.stderr.write(`release: ${message}\n`);
  process.exit(exitCode);
}

/** Runs before the packages are made, because Helm gives the chart the file name of the full package. */
function packChart() {
  run('helm', ['package', 'deploy/chart', '--destination', folder]);
  renameSync(join(folder, `env-cli-${version}.tgz`), join(folder, `env-cli-chart-${version}.tgz`));
}

async function packImage() {
  // The default image of the chart.
  const image = `env-cli/operator:${version}`;
  const path = join(folder, `env-cli-image-${version}.tar`);
  // The file has one name, so its content must not depend on the machine that builds it.
  run('docker', ['build', '--file', 'deploy/Containerfile', '--tag', image, '--platform', 'linux/amd64', '.'], {
    stdio: ['ignore', 2, 2],
  });
  run('docker', ['save', '--output', path, image]);
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`));
  rmSync(path);
}

function buildEnvCliRun() {
  const script = 'tools/packages/build-env-cli-run.sh';
  writeFileSync(join(folder, `env-cli-run-${version}-THIRD-PARTY-LICENSES.txt`), run('sh', [script, '--licenses']));
  for (const platform of platforms) run('sh', [script, join(folder, `env-cli-run-${version}-${platform}`), platform]);
}

const tag = process.argv.slice(2).join(' ');
if (tag !== `v${version}`)
  fail(2, `the tag '${tag}' does not match the version in package.json. Change the version, or use the tag v${version}`);

rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
try {
  packChart();
  buildEnvCliRun();
  await packImage();
  for (const script of ['tools/packages/pack.mjs', 'tools/packages/pack-client.mjs']) run(process.execPath, [script, folder]);
} catch (error) {
  rmSync(folder, { recursive: true });
  fail(
    1,
    `${error.message.trim()}\nrelease: no files were kept. Correct this error, then try again. A release needs Go, Helm and Docker`,
  );
}

const paths = readdirSync(folder)
  .filter((name) => !name.endsWith('.sha256'))
  .map((name) => join(folder, name));
for (const path of paths) rmSync(`${path}.sha256`, { force: true });
const sums = join(folder, 'SHA256SUMS');
writeFileSync(sums, paths.map(checksumLine).join(''));
process.stdout.write(`${[...paths, sums].join('\n')}\n`);
