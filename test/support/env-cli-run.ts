import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { sourceHash } from './go-build.ts';
import { go, goEnv } from './go-checks.ts';
import { cachedToolAsync } from './tool-cache.ts';

export const buildScript = 'tools/packages/build-env-cli-run.sh';
export const releasePlatforms = ['linux-arm64', 'linux-armv7', 'linux-x64', 'macos-arm64', 'macos-x64'] as const;
/** The size that the program may add to an image. */
export const programBytesMax = 8_000_000;

/**
 * Returns the path of `env-cli-run` as a release contains it, by default for this machine. Needs Go.
 * The first build for a platform compiles the standard library, which takes about a minute of processor time.
 */
export async function buildEnvCliRun(platform?: (typeof releasePlatforms)[number]): Promise<string> {
  const files = [buildScript, 'package.json'].map((path) => readFileSync(path, 'utf8'));
  const inputs = [await go('.', 'version'), sourceHash('sdk/go'), platform ?? '', ...files];
  const folder = await cachedToolAsync('env-cli-run', inputs, (target) =>
    promisify(execFile)('sh', [buildScript, join(target, 'env-cli-run'), platform ?? ''], { env: { ...process.env, ...goEnv } }),
  );
  return join(folder, 'env-cli-run');
}

/** On a slow machine, an attempt can time out or meet an election. The program then reports that it waits. */
export const withoutWaitNotices = (output: string): string => output.replace(/^.*env-cli-run: waiting for .*\n/gm, '');
