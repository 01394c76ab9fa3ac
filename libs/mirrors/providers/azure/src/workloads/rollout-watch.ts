import { isOwn } from '@env-cli/mirroring';
import type { ProviderContext } from '@env-cli/outbox';
import { markersIn, type WorkloadRollout } from '@env-cli/provider-common';

import type { RecordedChange, Variables } from './change-record.ts';

/** Time after a write in which Azure can still report the state before the restart, in milliseconds. */
export const settleMs = 30_000;

const complete: WorkloadRollout = { state: 'healthy', progress: 'it is up to date' };
const restarting: WorkloadRollout = { state: 'progressing', progress: 'it restarts' };

/** A complete change without evidence that the program runs with it. */
export function unchecked(uncheckedReason: string): WorkloadRollout {
  return { ...complete, uncheckedReason };
}

/** A workload and its last change, if a mirror made it. */
export interface ChangedWorkload {
  readonly name: string;
  readonly version: string;
  readonly variables: Variables;
  /** Null: another program made the last change. */
  readonly change: RecordedChange | null;
}

/**
 * Decides how long the state of a workload says something about its last change. Azure reports only whether a program runs now. A program that ran
 * after the change, and stops later, has another problem.
 */
export class RolloutWatch {
  readonly #context: ProviderContext;
  readonly #nowMs: () => number;
  /** The last seen version of each workload, and its rollout. */
  readonly #seen = new Map<string, { readonly version: string; readonly rollout: WorkloadRollout }>();

  constructor(context: ProviderContext, nowMs: () => number) {
    this.#context = context;
    this.#nowMs = nowMs;
  }

  /** The rollout of the last change. `look` reads the present state, and is called only if it matters. */
  async rolloutOf(
    { name, version, variables, change }: ChangedWorkload,
    look: (ageMs: number) => Promise<WorkloadRollout>,
  ): Promise<WorkloadRollout> {
    if (change === null) return complete;
    const seen = this.#seen.get(name);
    const last = seen?.version === version ? seen.rollout : null;
    if (last?.state === 'healthy') return last;
    const ageMs = this.#nowMs() - change.writtenMs;
    const present = ageMs < settleMs ? restarting : await look(ageMs);
    // A healthy state is kept as it is, because it can say that the health was not checked.
    const isLaterFault = last === null && present.state !== 'healthy' && (await this.#wasHealthy(variables, change));
    const rollout = isLaterFault ? complete : present;
    this.#seen.set(name, { version, rollout });
    return rollout;
  }

  /**
   * Whether the cluster knows that a workload was healthy after a change. This watch has not seen that if the leader changed or the mirror was
   * paused. The time since the change proves nothing.
   */
  async #wasHealthy(variables: Variables, { replaced, writtenMs }: RecordedChange): Promise<boolean> {
    const marker = markersIn(variables).find((each) => each.replaced === replaced);
    if (marker === undefined || !isOwn(marker.stamp, this.#context.owner)) return false;
    // A rollback restores a content that was healthy before.
    if (marker.failed !== null) return true;
    const deliveredMs = (await this.#context.deliveredMs?.(marker.stamp.environment)) ?? null;
    return deliveredMs !== null && deliveredMs >= writtenMs;
  }
}
