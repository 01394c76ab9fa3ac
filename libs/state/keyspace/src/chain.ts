// The chain of a name contains the positions of its changes in the change log, as far as the next change needs them.
//
// The changes of a name (of all incarnations, until the tombstone is compacted) form a list with jump pointers (E. W. Myers, "An
// applicative random-access stack", 1983). Each change refers to the previous one and to one that is further back, so that any
// change is found in O(log n) steps. The jump pointer depends only on the depth of the change. The depth is written as a sum of
// numbers 2^k − 1, smallest first, of which only the smallest may occur twice. Each number is the length of a run of changes, and
// the pointer leads from the head of a run to the head of the next one.
//
// A chain is encoded as: depth, number of heads, the heads from the newest on (the first revision, then the differences, each with
// its ordinal), keyframe, and the number of changes and of changed bytes since the keyframe.

import { ByteReader, type ByteWriter } from '@env-cli/support';

import type { ChangePosition } from './row-keys.ts';
import type { Revision } from './revision.ts';

/** The position of a change in the chain of its name. */
export interface ChangeLinks {
  /** The number of changes of the name, including this one. */
  readonly depth: number;
  readonly previous: ChangePosition;
  readonly skip: ChangePosition;
  /** The newest change from which a past state can be rebuilt without reading newer ones. */
  readonly keyframe: ChangePosition;
}

/** What a chain records about a new change. */
export interface ChainedChange {
  readonly position: ChangePosition;
  /** The size of its variable changes. */
  readonly changedBytes: number;
  /** The size of the environment after an update. Null for other changes, which contain the whole state. */
  readonly contentBytes: number | null;
}

const noPosition: ChangePosition = { revision: 0 as Revision, ordinal: 0 };

/** The chain of a name without changes: six integers that are 0. */
const emptyChain = new Uint8Array(6);

/**
 * Maximum number of changes between two keyframes of a name. Rebuilding a past state reads at most this number of rows, plus
 * O(log n).
 */
const keyframeChangesMax = 64;
/** Changed bytes that never require a keyframe, even for a small environment. */
const keyframeBytesFree = 4096;

/** Reads the position of the newest change. A stored chain has at least one. */
export function newestOfChain(chain: ByteReader): ChangePosition {
  return readPosition(chain.skipVarints(2));
}

/**
 * Writes a chain with one more change, and returns the links of that change. `chain` is null for a name without changes.
 *
 * Creations and deletions are always keyframes. An update becomes a keyframe if there were many changes since the last one, or if
 * these are larger than the environment. This limits the work to rebuild a past state, and keyframes at most double the size of
 * the log.
 */
export function extendChain(writer: ByteWriter, chain: ByteReader | null, change: ChainedChange): ChangeLinks {
  const { position, changedBytes, contentBytes } = change;
  const reader = chain ?? new ByteReader(emptyChain);
  const depth = reader.varint();
  const heads = reader.varint();
  // Two equal runs and the new change merge into one run.
  const mergedHeads = hasEqualSmallestRuns(depth) ? 2 : 0;
  writer.varint(depth + 1).varint(heads - mergedHeads + 1);
  writePosition(writer, position);
  let previous = noPosition;
  let skip = noPosition;
  for (let at = 0, revision = 0, above: number = position.revision; at < heads; at++) {
    revision = at === 0 ? reader.varint() : revision - reader.varint();
    const ordinal = reader.varint();
    if (at === 0) previous = { revision: revision as Revision, ordinal };
    if (at === mergedHeads) skip = { revision: revision as Revision, ordinal };
    if (at < mergedHeads) continue;
    writer.varint(above - revision).varint(ordinal);
    above = revision;
  }
  const lastKeyframe = readPosition(reader);
  const changesSince = reader.varint() + 1;
  const bytesSince = reader.varint() + changedBytes;
  const isKeyframe =
    contentBytes === null || changesSince >= keyframeChangesMax || bytesSince >= 2 * contentBytes + keyframeBytesFree;
  const keyframe = isKeyframe ? position : lastKeyframe;
  writePosition(writer, keyframe);
  writer.varint(isKeyframe ? 0 : changesSince).varint(isKeyframe ? 0 : bytesSince);
  return { depth: depth + 1, previous, skip, keyframe };
}

export function writeLinks(writer: ByteWriter, { depth, previous, skip, keyframe }: ChangeLinks): void {
  writePosition(writer.varint(depth), previous);
  writePosition(writer, skip);
  writePosition(writer, keyframe);
}

function writePosition(writer: ByteWriter, position: ChangePosition): void {
  writer.varint(position.revision).varint(position.ordinal);
}

export function readPosition(reader: ByteReader): ChangePosition {
  return { revision: reader.varint() as Revision, ordinal: reader.varint() };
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
