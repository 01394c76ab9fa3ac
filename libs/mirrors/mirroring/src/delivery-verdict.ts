import { readClusterIdentity, type ReadTables } from '@env-cli/keyspace';
import { type Federation, isExact, isInEffect, type Placed, placedAt } from '@env-cli/regions';

import { type Failed, readDelivery } from './delivery-rows.ts';
import { custodyOf, type MirrorRow } from './mirror-row.ts';
import { readOutboxRow } from './outbox-rows.ts';
import { followedHome, isResponsible, isStandby } from './region-scope.ts';
import { coversName } from './selection.ts';

/** One state of a cluster. `deliveryFactsOf` of `@env-cli/environments` creates it. */
export interface DeliveryFacts {
  readonly tables: ReadTables;
  readonly federation: Federation | null;
  /** Whether an environment has the changes of its sources up to a revision. */
  readonly linkStateOf: (namespace: string, environment: string, revision: number) => 'current' | 'pending' | 'frozen';
  /** Whether a change up to a revision may not have reached a dependent with a prefix yet. */
  readonly hasPendingDependents: (namespace: string, prefix: string, revision: number) => boolean;
  /** The first frozen environments with a prefix. Copies count only for the policy `copies`. */
  readonly frozenNames: (
    namespace: string,
    scope: Pick<MirrorRow['definition'], 'prefix' | 'regions'>,
    limit: number,
  ) => readonly string[];
}

export type DeliveryVerdict =
  /** The target has all changes up to the revision. */
  | 'delivered'
  /** The mirror has nothing of the environment, and owes nothing. This includes a finished withdrawal. */
  | 'unselected'
  /** A delivery, a withdrawal, a change of a source, or a fill of the copy has not ended. */
  | 'pending'
  | Obstacle;

/** The verdicts that need an operator. */
export type Obstacle =
  | 'paused'
  | 'dead-letter'
  /** The home has left this region, and the target keeps old objects. */
  | 'abandoned'
  /** A restored cluster or a later home has written to the target. */
  | 'fenced'
  /** The target has the environment as it is served, but that lacks changes of its sources. */
  | 'frozen';

/** Whether a wait can end with success. */
export function isSettled(verdict: DeliveryVerdict): verdict is 'delivered' | 'unselected' {
  return verdict === 'delivered' || verdict === 'unselected';
}

/** Whether the failure of a delivery concerns none of the changes that a caller asks about. */
export type Spares = (mirror: MirrorRow, environment: string, failed: Failed) => boolean;

/** Decides whether an environment has reached the target of a mirror, with all changes up to a revision of this region. */
export function deliveryVerdict(
  facts: DeliveryFacts,
  mirror: MirrorRow,
  environment: string,
  revision: number,
  spares?: Spares,
): DeliveryVerdict {
  const { tables, federation } = facts;
  const { id, namespace, definition } = mirror;
  const [due, row] = [readOutboxRow(tables, id, environment), readDelivery(tables, id, environment)];
  const isTracked = due !== null || row !== null;
  if (isStandby(mirror, federation) || (!isTracked && !coversName(definition, environment))) return 'unselected';
  if (!isResponsible(mirror, federation, environment)) return isTracked ? 'abandoned' : 'unselected';
  if (isTracked && isFenced(facts, mirror)) return 'fenced';
  const waiting = definition.paused ? 'paused' : 'pending';
  // A phase may not have created the outbox row yet.
  if (mirror.phases.some((phase) => phase !== 'retry' && phase !== 'forget')) return waiting;
  if (row?.isAbandoned) return 'abandoned';
  const held = row?.delivered?.revision ?? 0;
  // The first row of an environment does not show how long the environment has existed.
  if (due !== null && (due.firstRevision <= revision || held === 0)) return waiting;
  // A failure includes earlier revisions. A failure of the delivered revision is a difference that a scan found.
  if (row?.failed && (held < revision || row.failed.revision <= held) && !spares?.(mirror, environment, row.failed))
    return due === null && !mirror.phases.includes('retry') ? 'dead-letter' : waiting;
  const placed = federation && placedAt(federation, namespace, environment);
  if (placed !== null && lacksChanges(federation!, mirror, placed)) return 'pending';
  if (!isTracked) return 'unselected';
  const links = facts.linkStateOf(namespace, environment, revision);
  return links === 'current' ? 'delivered' : links;
}

/** Whether the worker has found a stamp with a higher epoch than the mirror has now. */
export function isFenced({ tables, federation }: DeliveryFacts, mirror: MirrorRow): boolean {
  const { fencedEpoch, takenEpoch } = custodyOf(mirror);
  if (fencedEpoch === 0 || isStandby(mirror, federation)) return false;
  return (
    fencedEpoch > (followedHome(mirror, federation)?.tenure.epoch ?? Math.max(takenEpoch, readClusterIdentity(tables)!.epoch))
  );
}

/** Whether a mirror delivers from a placement of which this region is known to lack changes. */
export function lacksChanges({ restoredRevision }: Federation, { definition }: MirrorRow, { holding }: Placed): boolean {
  if (restoredRevision !== null) return isInEffect(holding);
  if (definition.regions !== 'copies') return false;
  if (holding.kind === 'shared') return holding.phase === 'filling';
  return holding.kind === 'copy' && (!isExact(holding) || holding.problem !== null);
}
