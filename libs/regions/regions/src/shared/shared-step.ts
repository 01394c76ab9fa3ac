import { boundShape, problemShape } from '../holding.ts';
import { regionLimits } from '../limits.ts';
import { markShape } from '../mark.ts';
import { flag, list, natural, nullable, object, type Of, variants } from '../shape.ts';
import { vectorShape, writerShape } from './version-vector.ts';

/** Names in one step or message. */
export const sharedNamesMax = 1_024;
const names = list(boundShape, sharedNamesMax);

/** The state of a source when it has sent all of its rows. */
export const reachedShape = object({
  revision: natural,
  /** The revisions of third regions that it has merged. */
  merged: list(markShape, regionLimits.knownRegionsMax),
  has: vectorShape,
  forgotten: vectorShape,
  /** It has all environments of the placement. */
  isComplete: flag,
});

export const sharedStepShape = variants({
  /** Merges the states of the command, which come from the region `source`. The other fields become its `SourceProgress`. */
  merge: {
    source: natural,
    writer: writerShape,
    afterToken: natural,
    token: natural,
    position: natural,
    swept: vectorShape,
    reached: nullable(reachedShape),
  },
  stop: { source: natural, problem: problemShape },
  /** Gives registers to environments that are older than the placement. */
  enlist: { names, isLast: flag },
  /** Removes the tombstones that all regions have. */
  forget: { names },
  /** Removes the registers, because this region no longer shares the placement. */
  release: { names, isLast: flag },
});

/** What the command `merge-shared` does. */
export type SharedStep = Of<typeof sharedStepShape>;
