import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

const packages = {
  full: { script: 'pack', name: 'env-cli' },
  slim: { script: 'pack', name: 'env-cli-slim' },
  client: { script: 'pack-client', name: 'env-cli-client' },
} as const;

export type PackageKind = keyof typeof packages;

const sourceFolders = ['apps', 'deploy', 'docs', 'libs', 'proto', 'tools'];
const ignoredNames = /^(dist|node_modules)$|\.test\.tsx?$/;

/** The path of a file of `npm run pack`. The first call after a change of the sources packs it, while other suites wait. */
export async function packedFile(kind: PackageKind): Promise<string> {
  const { script, name } = packages[kind];
  const [program, folder] = [`tools/packages/${script}.mjs`, resolve('.cache/packed', script)];
  const stamp = `"$1/${hashOfSources()}"`;
  const line = `[ -e ${stamp} ] || { rm -rf "$1" && "$0" ${program} "$1" && touch ${stamp}; }`;
  await promisify(execFile)('flock', [program, 'sh', '-c', line, process.execPath, folder]);
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  return join(folder, `${name}-${version}.tgz`);
}

function hashOfSources(): string {
  const hash = createHash('sha256');
  const add = (folder: string): void => {
    for (const entry of readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !ignoredNames.test(name))) {
      const path = join(folder, entry.name);
      if (entry.isFile()) hash.update(`${path}\0`).update(readFileSync(path));
      else if (folder === '.' ? sourceFolders.includes(path) : entry.isDirectory()) add(path);
    }
  };
  add('.');
  return hash.digest('hex');
}
