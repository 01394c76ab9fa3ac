import { createHash } from 'node:crypto';

import type { Service } from './services.ts';

/**
 * The state of a service from the point of view of one environment:
 *
 * - `current`: it uses the newest objects.
 * - `outdated`: it uses an older one.
 * - `superseded`: it is outdated, and its tasks did not become healthy with the objects that it got last.
 * - `updating`: the mirror gave it the newest objects, and the engine replaces its tasks.
 * - `updated`: that update is complete. The mirror has not recorded it yet.
 * - `broken`: the tasks with the newest objects do not become healthy.
 * - `restoring`: the engine restores the previous objects.
 * - `restored`: it did. The mirror has not recorded it yet.
 * - `refused`: the service failed with the newest objects and was rolled back. It does not get them again.
 */
export type UpdatePhase =
  'current' | 'outdated' | 'superseded' | 'updating' | 'updated' | 'broken' | 'restoring' | 'restored' | 'refused';

/** The last update of a service by a mirror, from a label of the service. */
export interface UpdateMark {
  readonly state: 'started' | 'failed';
  /** Identifies the objects that the service got. */
  readonly target: string;
  readonly atMs: number;
}

export function formatMark({ state, target, atMs }: UpdateMark): string {
  return `${state} ${target} ${new Date(atMs).toISOString()}`;
}

/** Null: there is no mark, or another program edited it. */
export function parseMark(text: string | undefined): UpdateMark | null {
  const [, state, target = '', at = ''] = /^(started|failed) ([0-9a-f]+) (\S+)$/.exec(text ?? '') ?? [];
  if (state === undefined) return null;
  return { state: state as UpdateMark['state'], target, atMs: Date.parse(at) || 0 };
}

/** Identifies a set of objects. */
export function targetOf(ids: readonly string[]): string {
  return createHash('sha256').update(ids.toSorted().join(' ')).digest('hex').slice(0, 16);
}

/** What a mirror knows about a service that uses objects of an environment. */
export interface ObservedService {
  readonly service: Pick<Service, 'UpdateStatus' | 'ServiceStatus'>;
  /** Whether it uses an older object. */
  readonly isOutdated: boolean;
  /** Whether the last change of its specification gave it other objects of the environment. */
  readonly isReplaced: boolean;
  /** Identifies the newest objects that it should use. */
  readonly target: string;
  readonly mark: UpdateMark | null;
}

/** Finds the phase of a service. Depends only on the service, so that a new leader continues the update. */
export function phaseOf(observed: ObservedService, nowMs: number, timeoutMs: number): UpdatePhase {
  const { service, isOutdated, isReplaced, target, mark } = observed;
  const state = service.UpdateStatus?.State;
  const { RunningTasks: running = 0, DesiredTasks: desired = 0 } = service.ServiceStatus ?? {};
  const elapsedMs = nowMs - (mark?.atMs ?? 0);
  const isStarted = mark?.state === 'started' && isReplaced;
  // The engine reports no state until it replaces the first task. It can also report a complete update whose tasks end later.
  const isUp = state === undefined ? desired === 0 : running >= desired;
  const isWorking = state === 'updating' || ((state === undefined || state === 'completed') && !isUp);
  const isBroken = isStarted && (state === 'paused' || (isWorking && elapsedMs > timeoutMs));
  if (!isOutdated) {
    if (mark === null) return 'current';
    // Otherwise another program has changed the service since. Its state says nothing about the objects.
    if (!isStarted || mark.target !== target) return 'updated';
    if (isBroken) return 'broken';
    return isWorking ? 'updating' : 'updated';
  }
  if (mark?.target !== target) {
    if (isBroken) return 'superseded';
    return isStarted && isWorking ? 'updating' : 'outdated';
  }
  if (mark.state === 'failed') return 'refused';
  if (state === 'rollback_completed' || state === 'rollback_paused') return 'restored';
  // A rollback can hang too, for example if no node has space. It gets the same time again.
  if (state === 'rollback_started') return elapsedMs > 2 * timeoutMs ? 'restored' : 'restoring';
  // The leader failed after it wrote the mark, and before it replaced the objects.
  return 'outdated';
}
