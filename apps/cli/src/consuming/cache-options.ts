import type { LiveCacheOptions, LiveStatus } from '@env-cli/client';
import type { Command } from 'commander';
import { randomFileCommand } from '@env-cli/system';

import { durationArgument } from '../arguments/argument-parsers.ts';
import { CliError, exitCodes, usageError } from '../errors/cli-error.ts';

export interface CacheFlags {
  readonly cacheDir?: string;
  readonly cacheKeyFile?: string;
  /** In milliseconds. */
  readonly maxAge?: number;
}

export const ageMsMaxDefault: number = 7 * 86_400_000;

export function addCacheOptions(command: Command): Command {
  return command
    .option('--cache-dir <directory>', 'directory of the encrypted cache, for a start without the cluster')
    .option('--cache-key-file <file>', 'key of the cache: 32 bytes, raw, hexadecimal or base64')
    .option(
      '--max-age <duration>',
      'provide no values that the cluster has not confirmed for this time (default: 7d)',
      durationArgument,
    );
}

/** Throws if a copy that is behind its home has provided values beyond `--max-age`. */
export function requireRecent(name: string, { source, ageMs, problem }: LiveStatus, ageMsMax: number): void {
  if (source !== 'cluster' || ageMs! <= ageMsMax) return;
  const cause = problem === null ? '' : `: ${problem.message.replace(/\.$/, '')}`;
  throw new CliError(
    exitCodes.unavailable,
    `the values of ${name} can be older than --max-age${cause}. Use another region, or raise --max-age.`,
  );
}

/** Null without a cache. */
export function cacheOptionsOf({ cacheDir, cacheKeyFile, maxAge = ageMsMaxDefault }: CacheFlags): LiveCacheOptions | null {
  if (cacheDir === undefined && cacheKeyFile === undefined) return null;
  if (cacheDir !== undefined && cacheKeyFile !== undefined)
    return { directory: cacheDir, key: { file: cacheKeyFile }, ageMsMax: maxAge };
  throw usageError(
    `--cache-dir and --cache-key-file require each other. Create a key with ${randomFileCommand('cache.key', 32)}`,
  );
}
