import type { EnvironmentDraft, NetChange } from '@env-cli/keyspace';
import {
  accountsFor,
  type Conflict,
  type Copy,
  isSameMark,
  keptByHome,
  type KnownPlacement,
  type Lineage,
  lineageAt,
  storeConflict,
} from '@env-cli/regions';

import { changesDefinition } from './placed-links.ts';
import type { TakenChange } from './region-bodies.ts';
import { commitTaken, draftOf, editDraft, netOf, originOfRow, type TakeContext } from './taken-environment.ts';

interface Replacing extends TakeContext {
  readonly placement: KnownPlacement;
  /** Null while the copy is dropped. */
  readonly copy: Copy | null;
  /** The writes whose results can be replaced without a conflict. */
  readonly kept: Lineage;
}

/** Applies a batch of a fill or a drop as one revision. At feature level 4, each environment takes a revision. */
export function takeStates(
  context: TakeContext,
  placement: KnownPlacement,
  copy: Copy | null,
  changes: readonly TakenChange[],
): void {
  const kept = copy === null ? keptByHome(placement.tenure) : lineageAt(copy);
  const replacing = { ...context, placement, copy, kept: placement.settings.merge === null ? kept : [] };
  // A revision changes a name once, also if another region has sent it twice.
  const distinct = [...new Map(changes.map((change) => [change.name, change])).values()];
  for (const revision of context.isCorrected ? [distinct] : changes.map((change) => [change])) {
    context.transaction.beginWrite();
    const changed = revision.flatMap((change) => takeState(replacing, change) ?? []);
    if (changed.length > 0) commitTaken(context, changed);
  }
}

/** Replaces the state of an environment. A different definition that the home has not seen becomes a conflict. */
function takeState(context: Replacing, change: TakenChange): NetChange | null {
  const { transaction, federation, placement, kept } = context;
  const draft = draftOf(context, placement, change);
  const { row, namespace, name } = draft;
  const origin = originOfRow(federation, placement, row);
  editDraft(draft, change);
  let conflict = compactedDeletion(context, draft, change);
  if (row !== null && origin !== null) {
    const difference = draft.net();
    const isSame = isSameMark(origin, change.origin);
    if (isSame && difference === null) return null;
    // A region that drops its copy cannot see whether the home still has a deleted environment.
    const differs = difference === null ? context.isCorrected && context.copy === null : changesDefinition(difference);
    if (!isSame && differs && !accountsFor(kept, origin)) {
      const principal = row.live?.modifiedBy ?? row.tombstone!.deletedBy;
      conflict = { namespace, name, revision: row.newestChange.revision, origin, principal, environment: row.live };
    }
  }
  if (conflict !== null) storeConflict(transaction.conflicts, conflict);
  const net = netOf(draft, change.origin);
  if (net !== null || !draft.exists) return net;
  // The row is from an earlier copy. Its origin counts only if the row is written again.
  editDraft(draft, { ...change, kind: 'recreated' });
  return netOf(draft, change.origin);
}

/** A copy that had a state and no longer has its name has deleted it. The author and the time of that deletion are compacted. */
function compactedDeletion(
  { transaction: { progress }, federation, copy }: Replacing,
  { row, exists, namespace, name }: EnvironmentDraft,
  change: TakenChange,
): Conflict | null {
  const { lost, contained } = copy?.fill ?? {};
  if (row !== null || !exists || lost === undefined || progress.floor === 0) return null;
  if (!accountsFor(contained ?? [], change.origin)) return null;
  const regionName = federation.regions.find(({ number }) => number === lost.region)?.name ?? federation.name;
  const origin = { ...lost, regionName, timeMs: progress.peopleTimeMs };
  return { namespace, name, revision: progress.floor, origin, principal: `region ${regionName}`, environment: null };
}
