import type { RevisionGap } from '@env-cli/keyspace';

import type { Stamp } from './stamp.ts';

/** What a restored cluster knows about an environment whose target can be newer than the backup. */
export interface RestoreFacts {
  /** The epoch that began with the last restore. */
  readonly epoch: number;
  /** Not empty. */
  readonly gaps: readonly RevisionGap[];
  /**
   * The variables that a client has set or removed after the last restore, with the newest revision of the lost history that this replaces.
   * It is Infinity, unless the client has imported the value of a lost revision.
   */
  readonly replaced: ReadonlyMap<string, number>;
}

/** Whether the revision of a stamp is missing from the history. An earlier restore of the same backup has used revisions above the last gap. */
export function isLostStamp({ epoch, revision }: Stamp, restore: RestoreFacts): boolean {
  const { gaps } = restore;
  return epoch < restore.epoch && gaps.some((gap) => revision > gap.below && (revision < gap.above || gap === gaps.at(-1)));
}

/** Whether the value of a variable in an object with this stamp is no longer needed. */
export function isReplaced(variable: string, stamp: Stamp | undefined, { replaced }: RestoreFacts): boolean {
  return (replaced.get(variable) ?? -1) >= (stamp?.revision ?? Infinity);
}
