import type { ByteReader, ByteWriter } from '@env-cli/support';

import type { ChangePosition } from './row-keys.ts';
import type { Revision } from './revision.ts';

/**
 * The positions of a name's changes in the change log, as far as the next change needs them.
 *
 * The changes of a name (of all incarnations, until the tombstone is compacted) form a list with jump pointers (E. W. Myers, "An
 * applicative random-access stack", 1983). Each change refers to the previous one and to one that is further back, so that any
 * change is found in O(log n) steps. The jump pointer depends only on the depth of the change. The depth is written as a sum of
 * numbers 2^k − 1, smallest first, of which only the smallest may occur twice. Each number is the length of a run of changes, and
 * the pointer leads from the head of a run to the head of the next one. `heads` contains the positions of these heads, newest
 * first.
 */
export interface Chain {
  /** The number of changes of the name. */
  readonly depth: number;
  readonly heads: readonly ChangePosition[];
  /** The newest change from which a past state can be rebuilt without reading newer ones. */
  readonly keyframe: ChangePosition;
  /** The number of changes since the keyframe, and the bytes that they changed. */
  readonly changesSince: number;
  readonly bytesSince: number;
}

export const noPosition: ChangePosition = { revision: 0 as Revision, ordinal: 0 };

/** The chain of a name without changes. */
export const emptyChain: Chain = { depth: 0, heads: [], keyframe: noPosition, changesSince: 0, bytesSince: 0 };

/** The heads of the runs after a change at `position` was added. The jump pointer of that change is the second of them. */
function headsWith(chain: Chain, position: ChangePosition): readonly ChangePosition[] {
  // Two equal runs and the new change merge into one run.
  return chain.heads.toSpliced(0, hasEqualSmallestRuns(chain.depth) ? 2 : 0, position);
}

function hasEqualSmallestRuns(depth: number): boolean {
  let rest = depth;
  let smallest = 0;
  let second = 0;
  while (rest > 0) {
    second = smallest;
    smallest = longestRunIn(rest);
    rest -= smallest;
  }
  return smallest !== 0 && smallest === second;
}

/** The greatest 2^k − 1 that is at most `changes` (1 … 2^31 − 1). */
function longestRunIn(changes: number): number {
  return 0x7fff_ffff >>> Math.clz32(changes + 1);
}

/**
 * Encodes depth, number of heads, heads (the first revision, then the differences), keyframe, and changes and bytes since the
 * keyframe.
 */
export function writeChain(writer: ByteWriter, chain: Chain): void {
  writer.varint(chain.depth).varint(chain.heads.length);
  let above = 0;
  for (const head of chain.heads) {
    writer.varint(above === 0 ? head.revision : above - head.revision).varint(head.ordinal);
    above = head.revision;
  }
  writer.varint(chain.keyframe.revision).varint(chain.keyframe.ordinal).varint(chain.changesSince).varint(chain.bytesSince);
}

/** Reads what {@link writeChain} wrote. */
export function readChain(reader: ByteReader): Chain {
  const depth = reader.varint();
  const heads: ChangePosition[] = [];
  let above = 0;
  for (let left = reader.varint(); left > 0; left--) {
    const difference = reader.varint();
    above = above === 0 ? difference : above - difference;
    heads.push({ revision: above as Revision, ordinal: reader.varint() });
  }
  return {
    depth,
    heads,
    keyframe: { revision: reader.varint() as Revision, ordinal: reader.varint() },
    changesSince: reader.varint(),
    bytesSince: reader.varint(),
  };
}

/**
 * Maximum number of changes between two keyframes of a name. Rebuilding a past state reads at most this number of rows, plus
 * O(log n).
 */
const keyframeChangesMax = 64;
/** Changed bytes that never require a keyframe, even for a small environment. */
const keyframeBytesFree = 4096;

/**
 * Adds a change at `position` that changed `changedBytes`.
 *
 * `contentBytes` is the size of the environment after an update. It is null for creations and deletions, which contain the whole
 * state and are therefore always keyframes. An update becomes a keyframe if there were many changes since the last one, or if
 * these are larger than the environment. This limits the work to rebuild a past state, and keyframes at most double the size of
 * the log.
 */
export function extendChain(chain: Chain, position: ChangePosition, changedBytes: number, contentBytes: number | null): Chain {
  const changesSince = chain.changesSince + 1;
  const bytesSince = chain.bytesSince + changedBytes;
  const isKeyframe =
    contentBytes === null || changesSince >= keyframeChangesMax || bytesSince >= 2 * contentBytes + keyframeBytesFree;
  return {
    depth: chain.depth + 1,
    heads: headsWith(chain, position),
    keyframe: isKeyframe ? position : chain.keyframe,
    changesSince: isKeyframe ? 0 : changesSince,
    bytesSince: isKeyframe ? 0 : bytesSince,
  };
}
