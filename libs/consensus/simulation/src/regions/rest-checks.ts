import { isDeepStrictEqual } from 'node:util';

import { PolicySet } from '@env-cli/environments';
import { regionStateOf } from '@env-cli/federation';
import { readChangesAfter, toRevision } from '@env-cli/keyspace';
import { allPlaced, isInEffect, overlaps, type Placed, placedById, type Placement, selects, standingOf } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Cluster } from './cluster.ts';
import { isAllowed, isWithin } from './residency-checks.ts';
import { imbalanceOf } from './spread/slot-checks.ts';
import { conflictsOf, contentOf, hasSeen, liveIn, type Write, type WriteRecord } from './write-record.ts';

/** What the running regions of the federation still have to do. Null if they are at rest. */
export function unrestOf(all: readonly Cluster[], record: WriteRecord, problemIn: typeof problemOf = problemOf): string | null {
  const clusters = all.filter(
    ({ federation, isRunning }) => isRunning && federation !== null && standingOf(federation) !== 'removed',
  );
  for (const cluster of clusters) {
    if (standingOf(cluster.federation!) === 'restored') return `${cluster.name} has not rejoined`;
    if (regionsOf(cluster) !== regionsOf(clusters[0]!)) return `${cluster.name} knows other regions than ${clusters[0]!.name}`;
    for (const placed of allPlaced(cluster.federation!)) {
      const problem = disagreementOf(placed.placement, clusters) ?? problemIn(cluster, placed, clusters, record);
      if (problem !== null) return `${placed.placement.prefix} in ${cluster.name} ${problem}`;
    }
  }
  return null;
}

/** Throws if an acknowledged write is neither a value nor a conflict, and no later write has seen it. */
export function checkNoLoss(clusters: readonly Cluster[], record: WriteRecord): void {
  const kept = new Set(clusters.flatMap((cluster) => record.keptIn(cluster)).map(({ name, content }) => name + content));
  for (const write of record.writes.values())
    if (write.definition === null && isLost(write, kept))
      throw new Violation('no write is lost silently', `${write.name} by ${write.principal}`);
}

/** A write that was replaced by an equal one is lost only together with that one. */
function isLost(write: Write, kept: ReadonlySet<string>): boolean {
  const equals = new Set([write]);
  for (const each of equals) {
    const isDestroyed = each.destroyed === 'all' || (each.destroyed === 'some' && each.isDropped);
    // If the write went back to an earlier state, its own history has replaced that state once.
    const ownCount = hasSeen(write.replaced, each) ? 1 : 0;
    if (each.seenCount > ownCount || kept.has(each.name + each.content) || isDestroyed) return false;
    if (each.equal !== null) equals.add(each.equal);
  }
  return true;
}

function regionsOf({ federation }: Cluster): string {
  return federation!.regions
    .map(({ name, number, isRemoved, departure }) => `${name} ${number} ${isRemoved} ${departure}`)
    .toSorted()
    .join();
}

function disagreementOf({ id, settings, tenure }: Placement, clusters: readonly Cluster[]): string | null {
  for (const { name, identity, federation } of clusters) {
    const other = placedById(federation!, id)?.placement;
    if (other === undefined && (settings.isRemoved || (settings.outside === 'hide' && !isWithin(settings, identity)))) continue;
    if (!isDeepStrictEqual([other?.settings, other?.tenure], [settings, tenure])) return `has another record in ${name}`;
  }
  return null;
}

export function problemOf(cluster: Cluster, placed: Placed, clusters: readonly Cluster[], record: WriteRecord): string | null {
  const { placement, holding } = placed;
  const { id, settings, tenure } = placement;
  if (settings.isRemoved) return holding.kind === 'ended' ? null : 'has not ended';
  const home = clusters.find(({ federation }) => federation!.number === tenure.home);
  const own = record.of(cluster);
  if (holding.kind === 'blocked') {
    const isOverlapped = allPlaced(cluster.federation!).some(
      (other) => isInEffect(other.holding) && overlaps(other.placement, placement),
    );
    const hasSchemas = new PolicySet(cluster.first.tables).overlapping(placement).length > 0;
    return isOverlapped || hasSchemas || own.live(placement).length > 0 ? null : 'is blocked without a cause';
  }
  if (home?.federation!.holdings.get(id)?.kind !== 'home') return 'has no home';
  if (home === cluster) return imbalanceOf(cluster.federation!, placement, clusters);
  if (!isAllowed(settings, cluster.identity)) {
    if (holding.kind !== 'remote' || own.live(placement).length > 0) return 'is not deleted';
    return isWithin(settings, cluster.identity) || isErased(cluster, placed) ? null : 'is not erased';
  }
  if (holding.kind !== 'copy' || holding.fill !== null || holding.problem !== null || holding.epoch !== tenure.epoch)
    return `does not follow: ${JSON.stringify(holding)}`;
  const differs = (name: string): boolean => {
    const write = record.of(home).at(name);
    return (
      own.at(name) !== write ||
      (write !== null && record.damaged.has(cluster) && contentOf(cluster, liveIn(cluster, name)!) !== write.content)
    );
  };
  const name = [...own.names(placement), ...record.of(home).names(placement)].find(differs);
  return name === undefined ? null : `differs in ${name}`;
}

/** No row of the history has a name of the former copy, and the region reports this unless it has conflicts. */
export function isErased(cluster: Cluster, { placement }: Placed): boolean {
  const { id, prefix, held } = placement;
  if (held === null) return true;
  const { tables } = cluster.first;
  const { changes } = readChangesAfter(tables, toRevision(0), cluster.progress.revision, {
    rowsMax: Infinity,
    bytesMax: Infinity,
  });
  const report = regionStateOf(cluster.federation!, tables, cluster.identity, null).reports.find((each) => each.id === id)!;
  return (
    !changes.some(({ name }) => selects(placement, name)) &&
    report.former?.isErased === (conflictsOf(cluster, prefix).length === 0)
  );
}
