import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { promisify } from 'node:util';

import { goEnv } from './go-checks.ts';
import { cachedToolAsync, isToolCached } from './tool-cache.ts';

const run = promisify(execFile);

/** Maximum duration of one build. Beside other suites on two cores, the first build of Flux takes more than 15 minutes. */
const buildMsMax = 35 * 60_000;

/** A Go module of this repository and its programs. */
export interface GoModule<Name extends string> {
  /** The directory of the module. It is built in a copy, because Go completes go.mod. */
  readonly source: string;
  /** The packages by program name. */
  readonly packages: Readonly<Record<Name, string>>;
  /** For large programs whose speed does not matter. The build is much shorter. */
  readonly unoptimized?: boolean;
  /** Called before each build, which can take minutes. */
  readonly onBuild?: (name: Name) => void;
}

/** Builds the programs if they are missing. Returns their paths, or the reason if this machine cannot build them. */
export async function buildGo<Name extends string>(
  module: GoModule<Name>,
): Promise<Readonly<Record<Name, string>> | { readonly missing: string }> {
  const { source, packages, onBuild } = module;
  const inputs = await inputsOf(module);
  if (inputs === null) return { missing: 'Go is not installed (https://go.dev/dl)' };
  const names = Object.keys(packages) as Name[];
  try {
    const home = await cachedToolAsync(basename(source), inputs, async (folder) => {
      const copy = join(folder, 'module');
      cpSync(source, copy, { recursive: true });
      for (const name of names) {
        onBuild?.(name);
        await run(
          'go',
          ['build', '-trimpath', ...flagsOf(module), '-ldflags=-s -w', '-o', join(folder, 'bin', name), packages[name]],
          {
            cwd: copy,
            env: { ...process.env, ...goEnv, GOFLAGS: '-mod=mod -buildvcs=false' },
            timeout: buildMsMax,
            killSignal: 'SIGKILL',
          },
        );
      }
    });
    return Object.fromEntries(names.map((name) => [name, join(home, 'bin', name)])) as Record<Name, string>;
  } catch (error) {
    return { missing: `${source} could not be built: ${(error as Error).message.trim().split('\n').slice(-3).join(' ')}` };
  }
}

/** Whether {@link buildGo} would return the programs without a build. */
export async function isGoBuilt<Name extends string>(module: GoModule<Name>): Promise<boolean> {
  const inputs = await inputsOf(module);
  return inputs !== null && isToolCached(basename(module.source), inputs);
}

function flagsOf<Name extends string>(module: GoModule<Name>): string[] {
  return module.unoptimized === true ? ['-gcflags=all=-N -l -dwarf=false'] : [];
}

/** Null if Go is not installed. */
async function inputsOf<Name extends string>(module: GoModule<Name>): Promise<string[] | null> {
  const version = await run('go', ['version'], { timeout: 30_000 }).catch(() => null);
  return version && [version.stdout, sourceHash(module.source), JSON.stringify(module.packages), ...flagsOf(module)];
}

export function sourceHash(source: string): string {
  const hash = createHash('sha256');
  for (const entry of readdirSync(source, { recursive: true, withFileTypes: true }).filter((found) => found.isFile())) {
    const path = join(entry.parentPath, entry.name);
    hash.update(relative(source, path)).update(readFileSync(path));
  }
  return hash.digest('hex');
}
