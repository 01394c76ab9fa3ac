import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { runProgram } from '../../../kit/program.ts';
import { userEnv } from '../../../manual/readme/installation.ts';
import { cachedToolAsync } from '../../../support/tool-cache.ts';

export const releasedCommits = { '0.4.0': 'f1b3e8d4', '0.5.0': '5b21c1f4', '0.7.0': '7b047eea', '0.8.0': '0442d89a' } as const;

export type Release = keyof typeof releasedCommits;

const manifests = ['package.json', 'dist/package.json'];

/** Builds the package of a release from the history. The builds in test/compat lack the files for machines. */
export function releasedPackage(release: Release): Promise<string> {
  const script = `clone=$(mktemp -d); trap 'rm -rf "$clone"' EXIT
    git archive ${releasedCommits[release]} | tar -x -C "$clone"
    cd "$clone"
    npm run prepack
    node $(find tools -maxdepth 2 -name pack.mjs)
    tar -xzf dist/env-cli-${release}.tgz --strip-components=1 -C "$0"
    mkdir "$0/node_modules"
    cp -R node_modules/reflect-metadata "$0/node_modules"`;
  return cachedToolAsync(`env-cli-${release}`, [script], (folder) =>
    runProgram(['sh', '-ec', script, folder], { env: userEnv(process.execPath) }),
  );
}

/** Returns an npm cache with all that a machine installs beside the packages in `roots`. The machines reach no registry. */
export function npmCacheFor(roots: readonly string[], registry: string): Promise<string> {
  const inputs = roots.flatMap((root) => manifests.map((path) => dependenciesIn(join(root, path))));
  return cachedToolAsync('npm-cache', [registry, ...inputs], async (cache) => {
    const copy = join(cache, 'package');
    for (const root of roots) {
      for (const path of manifests) cpSync(join(root, path), join(copy, path));
      for (const path of ['deploy/machine', 'apps/server/bin']) cpSync(path, join(copy, path), { recursive: true });
      const env = { ...userEnv(process.execPath), npm_config_cache: cache };
      await runProgram([process.execPath, join(copy, 'deploy/machine/install-dependencies.mjs')], { env });
      rmSync(copy, { recursive: true });
    }
  });
}

function dependenciesIn(manifest: string): string {
  const { dependencies, optionalDependencies, lockedPackages } = JSON.parse(readFileSync(manifest, 'utf8')) as Record<
    string,
    unknown
  >;
  return JSON.stringify([dependencies, optionalDependencies, lockedPackages]);
}
