import { type Placed, sharedNames, valuesOf } from '@env-cli/regions';

import { Violation } from '../../checks.ts';
import type { Applied, Cluster } from '../cluster.ts';
import { namespace, sharedPrefix } from '../commands.ts';
import { isAllowed, isWithin } from '../residency-checks.ts';
import { isErased, problemOf } from '../rest-checks.ts';
import { World } from '../world.ts';
import { liveIn } from '../write-record.ts';
import { conflictsOfName, keptIn, SharedRecord, textsOf } from './shared-record.ts';

export const sharedScope = { namespace, prefix: sharedPrefix } as const;
export const sharedEnvironments: readonly string[] = ['a', 'a1', 'b', 'b/c', ...'cdefghijklmn'.split('')].map(
  (suffix) => sharedPrefix + suffix,
);

/** Regions with a shared placement, and its rules. */
export class SharedWorld extends World {
  readonly shared = new SharedRecord();
  /** A region has left the placement, or was restored. */
  #hasOtherWriters = false;

  protected override check(applied: Applied): void {
    super.check(applied);
    const { cluster, body, result, before } = applied;
    if (result.kind === 'refused') return;
    // Settings that exclude a region can be replaced before it learns of them.
    this.#hasOtherWriters ||= body.kind === 'change-regions' && body.event.kind === 'configure';
    this.#hasOtherWriters ||= cluster.federation?.regions.some(({ isRemoved }) => isRemoved) ?? false;
    if (body.kind === 'write') for (const { environment } of body.operations) this.shared.checkNoReturn(cluster, environment);
    if (body.kind !== 'merge-shared') return;
    const { step, states, placement } = body;
    this.scheduler.count(`shared ${step.kind}`);
    if (states.some(({ state }) => state.writes.length === 0) && step.kind === 'merge' && step.swept.length > 0)
      this.scheduler.count('shared sweep');
    if (states.length > 0 && !isAllowed(before!.placements.find(({ id }) => id === placement)!.settings, cluster.identity))
      throw new Violation('an excluded region stores nothing', cluster.name);
    for (const name of 'names' in step ? step.names : states.map((state) => state.name)) this.shared.checkNoReturn(cluster, name);
  }

  protected override checkRest(): string | null {
    const unrest = super.checkRest((cluster, placed, ...rest) =>
      (placed.placement.settings.merge === null ? problemOf : problemOfShared)(cluster, placed, ...rest),
    );
    if (unrest === null) this.shared.checkNoLoss(this.clusters, !this.#hasOtherWriters);
    return unrest;
  }

  /** A region that leaves relies on the home, so each value of a lost cluster can have been the last one. */
  protected override noteLoss(lost: Cluster): void {
    super.noteLoss(lost);
    const had = new Set(sharedEnvironments.flatMap((name) => keptIn(lost, name)));
    this.shared.settle(({ text }) => text !== null && had.has(text));
    this.#hasOtherWriters = true;
  }
}

function problemOfShared(cluster: Cluster, placed: Placed, clusters: readonly Cluster[]): string | null {
  const { placement, holding } = placed;
  const { id, settings, tenure } = placement;
  const { tables } = cluster.first;
  const isSharing = [...cluster.federation!.holdings.values()].some(({ kind }) => kind === 'shared');
  if (!isSharing && tables.size('shared') > 0) return 'keeps its registers';
  if (settings.isRemoved) return holding.kind === 'ended' ? null : 'has not ended';
  if (holding.kind === 'blocked')
    return holding.by === 'environments' && !isAllowed(settings, cluster.identity) ? null : 'is blocked';
  const home = clusters.find(({ federation }) => federation!.number === tenure.home);
  if (home?.federation!.holdings.get(id)?.kind !== 'shared') return 'has no home';
  if (home !== cluster && !isAllowed(settings, cluster.identity)) {
    if (holding.kind !== 'remote' || sharedEnvironments.some((name) => liveIn(cluster, name) !== null)) return 'is not deleted';
    return isWithin(settings, cluster.identity) || isErased(cluster, placed) ? null : 'is not erased';
  }
  if (holding.kind !== 'shared' || holding.phase !== 'open' || holding.hasOlderNames)
    return `is not open: ${JSON.stringify(holding)}`;
  const name = sharedEnvironments.find((each) => viewOf(cluster, each) !== viewOf(home, each));
  if (name !== undefined) return `differs in ${name}: ${viewOf(cluster, name)}, not ${viewOf(home, name)}`;
  return sharedNames(tables, 'tombstones', placement).next().done ? null : 'keeps its tombstones';
}

/** What must be equal in all regions: the values, their secret marks, and the conflicts. */
function viewOf(cluster: Cluster, name: string): string {
  const live = liveIn(cluster, name);
  const conflicts = conflictsOfName(cluster, name)
    .filter(({ lostKeys }) => lostKeys !== undefined)
    .map(({ principal, environment }) => `${principal} ${textsOf(cluster, environment).join()}`);
  return JSON.stringify([textsOf(cluster, live), [...valuesOf(live).values()].map(({ secret }) => secret), conflicts.toSorted()]);
}
