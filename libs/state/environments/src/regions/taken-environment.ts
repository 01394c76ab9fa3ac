import type { EnvironmentDraft, EnvironmentRow, NetChange, Revision, StateTransaction } from '@env-cli/keyspace';
import { type Federation, type KnownPlacement, type Origin, originOf, withOrigin } from '@env-cli/regions';

import { LinkIndex } from '../links/link-index.ts';
import { hasLinks, isMarkedFrozen } from '../links/link-properties.ts';
import type { ChangeGate } from '../changes/commit-changes.ts';
import { sourcesOfCopy } from './copied-sources.ts';
import { withLinks } from './placed-links.ts';
import type { TakenChange } from './region-bodies.ts';

export interface TakeContext {
  readonly transaction: StateTransaction;
  readonly gate: ChangeGate;
  readonly federation: Federation;
  /** Whether the cluster has feature level 5. */
  readonly isCorrected: boolean;
}

/** The change gets the time of this region, because the times of a log never decrease. Its origin has the time of the write. */
export function draftOf({ transaction }: TakeContext, { namespace }: KnownPlacement, change: TakenChange): EnvironmentDraft {
  const { revision, peopleTimeMs: timeMs } = transaction.progress;
  const { name, principal, reason, version } = change;
  return transaction.draft(namespace, name, { revision: (revision + 1) as Revision, timeMs, principal, reason, version });
}

/** The origin of an environment or of its deletion. Null if the name is unknown, or was deleted before the copy began. */
export function originOfRow(federation: Federation, placement: KnownPlacement, row: EnvironmentRow | null): Origin | null {
  if (row === null) return null;
  if (row.live !== null) return originOf(federation, placement, row.live);
  const { deleteRevision: modifyRevision, deleteTimeMs: modifyTimeMs } = row.tombstone!;
  if (modifyRevision <= placement.held!.fromRevision) return null;
  return originOf(federation, placement, { properties: row.properties, modifyRevision, modifyTimeMs });
}

export function editDraft(
  draft: EnvironmentDraft,
  {
    kind,
    variables,
    removed,
    labels,
    description,
    links,
  }: Pick<TakenChange, 'links' | 'kind' | 'variables' | 'removed' | 'labels' | 'description'>,
): void {
  if (kind === 'deleted' || kind === 'recreated') draft.delete();
  if (kind === 'deleted') return;
  if (!draft.exists) draft.create();
  if (kind === 'whole') draft.clearVariables();
  for (const variable of variables) draft.setVariable(variable);
  for (const name of removed) draft.removeVariable(name);
  draft.clearLabels();
  for (const label of labels) draft.setLabel(label);
  draft.describe(description);
  draft.properties = withLinks(draft.properties, links);
}

export function netOf(draft: EnvironmentDraft, origin: Origin): NetChange | null {
  draft.properties = withOrigin(draft.properties, origin);
  return draft.net();
}

/** Gives one revision to changes of another region, and adds their links to the index. */
export function commitTaken({ transaction, gate }: TakeContext, changes: readonly NetChange[]): void {
  gate.commitUnchecked('copy', changes);
  for (const { namespace, name, before, propertiesAfter } of changes) {
    if (!hasLinks(propertiesAfter) && (before === null || !hasLinks(before.properties))) continue;
    const index = new LinkIndex(transaction, namespace);
    const { live } = transaction.environments.get(namespace, name)!;
    index.store(
      index.editsOf(name, sourcesOfCopy(live), null, { isFrozenCopy: live !== null && isMarkedFrozen(live.properties) }),
    );
  }
}
