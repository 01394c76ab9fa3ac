import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { DockerfileParser } from 'dockerfile-ast';

import { sh, userEnv } from '../../../manual/readme/installation.ts';
import { debianPrograms } from '../../../support/debian-programs.ts';
import type { DockerEngine } from '../../../support/docker-engine.ts';
import { buildScript } from '../../../support/env-cli-run.ts';
import { go, goEnv } from '../../../support/go-checks.ts';
import { cachedTool } from '../../../support/tool-cache.ts';

/** The part of Debian's slim image that the build, Node.js, the scripts of the operator and `kubectl cp` need. */
export const basePackages: readonly string[] = [
  ...'base-files dash coreutils findutils grep gzip sed tar libc6 libgcc-s1 libstdc++6'.split(' '),
  ...'libacl1 libattr1 libgmp10 libpcre2-8-0 libselinux1'.split(' '),
];

/** What the images of Node.js add to those packages. */
export function nodeLibraries(): string {
  const found = debianPrograms('image-node', ['libatomic1']);
  if ('missing' in found) throw new Error(found.missing);
  return found.root;
}

const baseVariables = [
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  'AWS_EC2_METADATA_DISABLED=true',
  'METADATA_SERVER_DETECTION=none',
].join(' ');

/**
 * Gives the engine substitutes for the base images of deploy/Containerfile, because it reaches no registry. They consist of packages
 * of Debian. The first one also has Node.js, npm, and a cache with the packages that the files in `sources` install.
 * The second one has the Go of this machine, and a cache with the compiled standard library.
 */
export async function importBaseImages(engine: DockerEngine, sources: string): Promise<void> {
  const base = debianPrograms('image-base', basePackages);
  if ('missing' in base) throw new Error(base.missing);
  const stages = DockerfileParser.parse(readFileSync('deploy/Containerfile', 'utf8')).getFROMs();
  const [nodeImage, goImage, debianImage] = stages.map((stage) => stage.getImage());
  const registry = sh('npm config get registry', '.', userEnv(process.execPath)).trim();
  await engine.sh(
    `cp -a "$BASE" base
    cd base
    mkdir -p opt usr/local/bin usr/local/lib
    echo root:x:0:0::/root:/bin/sh >etc/passwd
    echo root:x:0: >etc/group
    echo 'hosts: files dns' >etc/nsswitch.conf
    tar -c . | docker import --change 'ENV ${baseVariables}' - ${debianImage}
    ln -s ../go/bin/go usr/local/bin/go
    tar -c . -C "$GO" go-cache usr/local/go | docker import --change 'ENV ${baseVariables} GOCACHE=/go-cache' - ${goImage}
    rm usr/local/bin/go
    cp -a "$LIBRARIES/usr/lib" usr
    cp "$NODE" usr/local/bin/node
    cp -RL "$(dirname "$(realpath "$(command -v npm)")")/.." usr/local/lib/npm
    ln -s ../lib/npm/bin/npm-cli.js usr/local/bin/npm
    printf 'cache=/npm-cache\\noffline=true\\nregistry=%s\\n' "$REGISTRY" >root/.npmrc
    tar -c . -C "$CACHE" npm-cache | docker import --change 'ENV ${baseVariables}' - ${nodeImage}
    cd ..
    rm -r base`,
    {
      BASE: base.root,
      LIBRARIES: nodeLibraries(),
      NODE: process.execPath,
      REGISTRY: registry,
      CACHE: folderWithNpmCache(sources, registry),
      GO: await folderWithGo(),
    },
  );
}

async function folderWithGo(): Promise<string> {
  const root = (await go('.', 'env', 'GOROOT')).trim();
  return cachedTool('image-go', [await go('.', 'version'), readFileSync(buildScript, 'utf8')], (folder) => {
    const unused = './api ./test ./src/cmd testdata *_test.go'.split(' ').map((path) => `--exclude='${path}'`);
    sh(
      `mkdir -p "$FOLDER/usr/local/go" && tar -ch -C "$ROOT" ${unused.join(' ')} . | tar -x -C "$FOLDER/usr/local/go" &&
      sh ${buildScript} /dev/null`,
      '.',
      { ...process.env, ...goEnv, ROOT: root, FOLDER: folder, GOCACHE: join(folder, 'go-cache') },
    );
  });
}

function folderWithNpmCache(sources: string, registry: string): string {
  const inputs = ['package-lock.json', 'tools/setup/setup.mjs'].map((path) => readFileSync(join(sources, path), 'utf8'));
  return cachedTool('image-npm', [registry, ...inputs], (folder) => {
    const clone = join(folder, 'clone');
    mkdirSync(clone);
    const env = { ...userEnv(process.execPath), npm_config_cache: join(folder, 'npm-cache'), SOURCES: sources };
    sh('cp -R "$SOURCES/." . && node tools/setup/setup.mjs package', clone, env);
    rmSync(clone, { recursive: true });
  });
}
