import { setTimeout } from 'node:timers/promises';

import { type Client, EnvCliError, type Mirror, type MirrorWaitAnswer } from '@env-cli/client';

import type { Io } from '../../output/io.ts';
import { RateProgress } from '../../output/progress.ts';

/** Time between two looks at the mirror, in milliseconds. */
const lookIntervalMs = 250;

const temporaryCodes: readonly string[] = ['DEADLINE_EXCEEDED', 'UNAVAILABLE'];

export interface WaitLimits {
  /** Defaults to no limit. */
  readonly totalMsMax?: number;
  /** Maximum time without a change of the number of pending environments. Defaults to no limit. */
  readonly stalledMsMax?: number;
}

/** The state of a mirror, and of a short wait for it. */
interface Look extends Pick<MirrorWaitAnswer, 'behind' | 'stuck'> {
  readonly mirror: Mirror;
}

/**
 * Shows progress until a mirror has no pending work, cannot continue without an operator, or exceeds a limit. Returns its last state,
 * or null if it no longer exists.
 */
export async function awaitPendingWork(io: Io, client: Client, name: string, limits: WaitLimits): Promise<Look | null> {
  const { totalMsMax = Infinity, stalledMsMax = Infinity } = limits;
  // The input of the progress is the finished share.
  const progress = new RateProgress(io, 'environment', 1);
  const startMs = performance.now();
  let last = { pendingCount: 0, sinceMs: startMs };
  const isLate = (): boolean => performance.now() >= Math.min(startMs + totalMsMax, last.sinceMs + stalledMsMax);
  let finished = 0;
  try {
    for (let lookMs = startMs; ; await setTimeout(Math.max(0, lookMs + lookIntervalMs - performance.now()))) {
      lookMs = performance.now();
      const look = await lookAt(client, name).catch((error: unknown) => {
        // An election or a busy leader must not end a long wait.
        if (error instanceof EnvCliError && temporaryCodes.includes(error.code) && !isLate()) return undefined;
        throw error;
      });
      if (look === null) return null;
      if (look === undefined) continue;
      const { pendingCount, deleting } = look.mirror;
      finished += Math.max(0, last.pendingCount - pendingCount);
      if (pendingCount !== last.pendingCount) last = { pendingCount, sinceMs: performance.now() };
      // A dead letter does not stop the other environments.
      const isStuck = look.stuck.some(({ reason }) => reason !== 'dead-letter' || pendingCount === 0);
      if (isStuck || isLate() || (look.behind.length === 0 && !deleting)) return look;
      progress.reached(finished, finished / Math.max(1, finished + pendingCount));
    }
  } finally {
    progress.end();
  }
}

async function lookAt({ mirrors }: Client, name: string): Promise<Look | null> {
  try {
    const { behind, stuck } = await mirrors.wait({ names: [name], timeoutMs: lookIntervalMs });
    const mirror = (await mirrors.list({ consistency: 'strong' })).mirrors.find((each) => each.name === name);
    return mirror === undefined ? null : { mirror, behind, stuck };
  } catch (error) {
    if (error instanceof EnvCliError && error.reason === 'MIRROR_NOT_FOUND') return null;
    throw error;
  }
}
