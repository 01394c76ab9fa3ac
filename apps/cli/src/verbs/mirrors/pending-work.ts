import { setTimeout } from 'node:timers/promises';

import { type Client, EnvCliError, type Mirror } from '@env-cli/client';

import type { Io } from '../../output/io.ts';
import { RateProgress } from '../../output/progress.ts';

/** Time between two looks at the mirror, in milliseconds. */
const lookIntervalMs = 250;

export interface WaitLimits {
  /** Defaults to no limit. */
  readonly totalMsMax?: number;
  /** Maximum time without a change of the number of pending environments. Defaults to no limit. */
  readonly stalledMsMax?: number;
}

/**
 * Shows progress until a mirror has no pending work, cannot continue without an operator, or exceeds a limit. Returns its last state,
 * or null if it no longer exists.
 */
export async function awaitPendingWork(io: Io, client: Client, name: string, limits: WaitLimits): Promise<Mirror | null> {
  const { totalMsMax = Infinity, stalledMsMax = Infinity } = limits;
  const progress = new RateProgress(io, 'environment', null);
  const startMs = performance.now();
  let last = { pendingCount: 0, sinceMs: startMs };
  let finished = 0;
  try {
    for (;;) {
      const lookMs = performance.now();
      const { behind, stuck } = await client.mirrors.wait({ names: [name], timeoutMs: lookIntervalMs });
      const mirror = (await client.mirrors.list({ consistency: 'strong' })).mirrors.find((each) => each.name === name);
      if (mirror === undefined) return null;
      const { pendingCount, deleting } = mirror;
      const nowMs = performance.now();
      finished += Math.max(0, last.pendingCount - pendingCount);
      if (pendingCount !== last.pendingCount) last = { pendingCount, sinceMs: nowMs };
      // A dead letter does not stop the other environments.
      const isStuck = stuck.some(({ reason }) => reason !== 'dead-letter' || pendingCount === 0);
      const isLate = nowMs - startMs >= totalMsMax || nowMs - last.sinceMs >= stalledMsMax;
      if (isStuck || isLate || (behind.length === 0 && !deleting)) return mirror;
      progress.reached(finished, 0);
      await setTimeout(Math.max(0, lookMs + lookIntervalMs - nowMs));
    }
  } catch (error) {
    if (error instanceof EnvCliError && error.reason === 'MIRROR_NOT_FOUND') return null;
    throw error;
  } finally {
    progress.end();
  }
}
