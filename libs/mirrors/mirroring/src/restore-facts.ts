import type { RevisionGap } from '@env-cli/keyspace';

import type { Stamp } from './stamp.ts';

/** The revisions in the stamps of a mirror that a restore has lost. */
export interface LostHistory {
  /** The epoch that began with the last restore. */
  readonly epoch: number;
  /** Not empty. */
  readonly gaps: readonly RevisionGap[];
}

/** What a restored cluster knows about an environment whose target can be newer than the backup. */
export interface RestoreFacts extends LostHistory {
  /**
   * The variables that a client has set or removed after the last restore, with the newest revision of the lost history that this replaces.
   * It is Infinity, unless the client has imported the value of a lost revision.
   */
  readonly replaced: ReadonlyMap<string, number>;
  /** The variables whose secret mark a client has changed after the last restore, other than by such an import. */
  readonly marked: ReadonlySet<string>;
  /** The variables that have not changed since the backup. */
  readonly unchanged: ReadonlySet<string>;
  /** The variables that the target had, according to the backup. */
  readonly delivered: ReadonlySet<string>;
  /** The variables that the last comparison has left as the target had them. Null if none since the restore has reported such a result. */
  readonly kept: ReadonlySet<string> | null;
  /** An object with a later revision in its stamp was written after the last report that the backup has. */
  readonly reportedRevision: number;
  /** The environment that defines each inherited variable. For a template, the entry is null. */
  readonly sources: ReadonlyMap<string, string | null>;
}

/** Whether the revision of a stamp is missing from the history. An earlier restore of the same backup has used revisions above the last gap. */
export function isLostStamp({ epoch, revision }: Stamp, restore: LostHistory): boolean {
  const { gaps } = restore;
  return epoch < restore.epoch && gaps.some((gap) => revision > gap.below && (revision < gap.above || gap === gaps.at(-1)));
}

/** Whether the value of a variable in an object with this stamp is no longer needed. Without a stamp: whether a client has chosen its value. */
export function isReplaced(variable: string, stamp: Pick<Stamp, 'revision'> | undefined, { replaced }: RestoreFacts): boolean {
  return (replaced.get(variable) ?? -1) >= (stamp?.revision ?? Infinity);
}
