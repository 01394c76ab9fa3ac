import { getEnvironment, history, type IsLaterSecret, laterSecretsAt } from '@env-cli/environments';
import type { EnvironmentReader, Revision } from '@env-cli/keyspace';
import { type Conflict, type Federation, includesWrite, originOf, placedAt } from '@env-cli/regions';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { lackOf } from '../../../calls/regions/placed-names.ts';

/** A conflict with the state that has replaced it. */
export interface LostState {
  readonly conflict: Conflict;
  /** Null if this region does not have the environment. */
  readonly present: EnvironmentReader | null;
  /** The home, if this region has no current copy. Otherwise null. */
  readonly remoteHome: string | null;
  /** Whether a plain variable of the lost state counts as a secret. */
  readonly isLaterSecret: IsLaterSecret;
}

export function lostStateOf(
  { tables, rights, progress }: Snapshot,
  federation: Federation | null,
  conflict: Conflict,
): LostState {
  const { namespace, name } = conflict;
  const result = getEnvironment(tables, { namespace, name, revision: null });
  const present = result.kind === 'found' ? result.environment : null;
  // A concurrent write has no place in the history of this region, so each secret mark in it counts.
  const revision = conflict.lostKeys === undefined ? conflict.revision : progress.floor;
  const isCompacted = revision < progress.floor;
  const placed = federation && placedAt(federation, namespace, name);
  const isRemote = placed?.holding.kind === 'remote';
  const remoteHome = placed !== null && lackOf(federation!, placed) !== null ? placed.placement.tenure.homeName : null;
  const reveals = rights.allows('reveal', conflict);
  // Without the changes since the lost write, any of its values can have become a secret.
  if (!reveals && (isCompacted || isRemote)) return { conflict, present, remoteHome, isLaterSecret: () => true };
  const isRecorded = laterSecretsAt(tables, conflict, revision, isCompacted ? 'present' : 'recorded');
  if (reveals || conflict.lostKeys !== undefined) return { conflict, present, remoteHome, isLaterSecret: isRecorded };
  // A fill has replaced the state, and can have skipped a mark. That cannot concern a value which the home never had.
  const isPossible = laterSecretsAt(tables, conflict, revision, 'possible');
  const isLost = (upTo: Revision): boolean => {
    const page = history(tables, { namespace, name, upTo, rowsMax: 1, bytesMax: 1 });
    const change = page.kind === 'page' ? page.changes[0] : undefined;
    if (change === undefined || placed === null) return false;
    const origin = originOf(federation!, placed.placement, { ...change.head, properties: change.propertiesAfter });
    return origin.region === conflict.origin.region && !includesWrite(placed.placement.tenure.lineage, origin);
  };
  const isLaterSecret: IsLaterSecret = (variable) =>
    isPossible(variable) && (isRecorded(variable) || variable.origin !== '' || !isLost(variable.changedRevision));
  return { conflict, present, remoteHome, isLaterSecret };
}
