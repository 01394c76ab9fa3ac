import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { userEnv } from '../../readme/installation.ts';
import { outputOf } from './program.ts';

const releasedCommits = { '0.4.0': 'f1b3e8d4', '0.5.0': '5b21c1f4' };

export type Release = keyof typeof releasedCommits;

/** Returns a folder in the cache. If it is missing, `fill` creates its content. */
async function cached(name: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
  const folder = resolve('.cache/machines', name);
  if (existsSync(folder)) return folder;
  mkdirSync(resolve('.cache/machines'), { recursive: true });
  const aside = mkdtempSync(`${folder}-making-`);
  try {
    await fill(aside);
    if (!existsSync(folder)) renameSync(aside, folder);
  } finally {
    rmSync(aside, { recursive: true, force: true });
  }
  return folder;
}

/** Builds the package of a release from the history. The builds in test/compat lack the files for machines. */
export function releasedPackage(release: Release): Promise<string> {
  const script = `clone=$(mktemp -d); trap 'rm -rf "$clone"' EXIT
    git archive ${releasedCommits[release]} | tar -x -C "$clone"
    cd "$clone"
    npm run pack
    tar -xzf dist/env-cli-${release}.tgz --strip-components=1 -C "$0"`;
  return cached(releasedCommits[release], (folder) =>
    outputOf(['sh', '-ec', script, folder], { env: userEnv(process.execPath) }),
  );
}

/** Returns an npm cache with all that a machine installs beside the package in `root`. The machines reach no registry. */
export async function npmCacheFor(root: string): Promise<string> {
  const read = (path: string) => JSON.parse(readFileSync(join(root, path), 'utf8')) as Record<string, Record<string, string>>;
  const runtime = `node-linux-${process.arch}`;
  const version = read('dist/package.json')['optionalDependencies']![runtime];
  const manifest = JSON.stringify({ dependencies: { ...read('package.json')['dependencies'], [runtime]: version } });
  const folder = await cached(createHash('sha256').update(manifest).digest('hex').slice(0, 16), (cwd) => {
    writeFileSync(join(cwd, 'package.json'), manifest);
    const script = 'npm install --prefix . --cache cache --ignore-scripts --no-audit && rm -r node_modules';
    return outputOf(['sh', '-c', script], { cwd, env: userEnv(process.execPath) });
  });
  return join(folder, 'cache');
}
