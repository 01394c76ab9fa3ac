import type { RevisionGap } from '@env-cli/keyspace';

import type { Stamp } from './stamp.ts';

/** What a restored cluster knows about an environment whose target can be newer than the backup. */
export interface RestoreFacts {
  /** The epoch that began with the last restore. */
  readonly epoch: number;
  /** Not empty. */
  readonly gaps: readonly RevisionGap[];
  /** The variables that were changed or removed after the last restore. Their values at the target are older. */
  readonly changed: ReadonlySet<string>;
}

/** Whether the revision of a stamp is missing from the history. An earlier restore of the same backup has used revisions above the last gap. */
export function isLostStamp({ epoch, revision }: Stamp, restore: RestoreFacts): boolean {
  const { gaps } = restore;
  return epoch < restore.epoch && gaps.some((gap) => revision > gap.below && (revision < gap.above || gap === gaps.at(-1)));
}
