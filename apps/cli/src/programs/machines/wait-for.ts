import { setTimeout as sleep } from 'node:timers/promises';

import { EnvCliError } from '@env-cli/client';

import { CliError, exitCodes } from '../../errors/cli-error.ts';
import { rollLimitsOf } from '../../rolling-update/rolling-update.ts';
import type { Job } from './job.ts';

const pollMs = 250;

/** Polls for the time of `--wait`, also while the cluster is unavailable. `failure` says what has not happened. */
export async function waitFor({ flags }: Job, failure: string, isDone: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + rollLimitsOf(flags).waitMs;
  do {
    try {
      if (await isDone()) return;
    } catch (error) {
      if (!(error instanceof EnvCliError) || !['UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(error.code)) throw error;
    }
    await sleep(pollMs);
  } while (performance.now() < endMs);
  throw new CliError(exitCodes.unavailable, `${failure}. Check 'env-cli cluster status', and run the command again`);
}
