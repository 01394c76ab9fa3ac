import { assert, ByteReader, type ByteWriter } from '@env-cli/support';

import type { Revision } from './revision.ts';

const format = 2;
/** The format with the versions of the access rules. It is written only if the cluster has had rules. */
const accessFormat = 3;

/**
 * A range of unreadable revisions, both ends excluded. A restore leaves it between the newest revision of the backup and the
 * first revision of the restored cluster, because the original cluster may have used these revisions for other changes.
 */
export interface RevisionGap {
  readonly below: Revision;
  readonly above: Revision;
}

/** Maximum number of gaps. A restore that would exceed it compacts the history before the oldest gap. */
export const revisionGapsMax = 64;

/** The maximum time that one entry adds to the cluster's clock. A longer period without a leader does not expire sessions. */
export const deltaMsMax = 5000;

/**
 * The progress of the state machine, stored in the row `progress` of `meta`. Equal on all members with the same applied index.
 *
 * There are two clocks. `peopleTimeMs` is the wall-clock time shown to users: the greatest time stamp of any entry, which may
 * jump. `clusterTimeMs` is the sum of the monotonic intervals that leaders measured; sessions expire by it.
 */
export interface StateProgress {
  appliedIndex: number;
  appliedTerm: number;
  revision: Revision;
  /** The oldest readable revision. */
  floor: Revision;
  /** Changes up to this revision were deleted from the tables. */
  sweptRevision: Revision;
  peopleTimeMs: number;
  clusterTimeMs: number;
  sessionCount: number;
  /** When the next search for expired sessions is due, in cluster time, and the key after which it begins. */
  sessionSweepDueMs: number;
  sessionSweepAfter: Uint8Array;
  /** The id of the last created mirror. Ids are never reused. */
  mirrorIdLast: number;
  /** Increases with each change of a row of `mirrors`, so that caches can detect it. */
  mirrorsVersion: number;
  /**
   * The size of the state as defined in `state-size.ts`. {@link sizeUnknown} after reading a row of format 1, until the size was
   * computed.
   */
  stateBytes: number;
  /** Increases with each change of the access rules. 0 if the cluster never had any. */
  accessVersion: number;
  /** The version that removed a right last. Commands that were checked with an earlier version are checked again. */
  accessFloor: number;
  /** The hash chain over all entries, as two 32-bit numbers. */
  chainLow: number;
  chainHigh: number;
  /** Sorted and without overlaps. At most {@link revisionGapsMax}. */
  gaps: readonly RevisionGap[];
}

/** The size of a state from a version that did not record it. */
export const sizeUnknown = -1;

/** The progress before the first entry. */
export function initialProgress(): StateProgress {
  return {
    appliedIndex: 0,
    appliedTerm: 0,
    revision: 0 as Revision,
    floor: 0 as Revision,
    sweptRevision: 0 as Revision,
    peopleTimeMs: 0,
    clusterTimeMs: 0,
    sessionCount: 0,
    sessionSweepDueMs: 0,
    sessionSweepAfter: new Uint8Array(0),
    mirrorIdLast: 0,
    mirrorsVersion: 0,
    stateBytes: 0,
    accessVersion: 0,
    accessFloor: 0,
    chainLow: 0,
    chainHigh: 0,
    gaps: [],
  };
}

/** Advances both clocks with the times of an entry. */
export function passTime(progress: StateProgress, stampMs: number, deltaMs: number): void {
  progress.peopleTimeMs = Math.max(progress.peopleTimeMs, stampMs);
  progress.clusterTimeMs += Math.min(deltaMs, deltaMsMax);
}

export function encodeProgress(writer: ByteWriter, progress: StateProgress): Uint8Array {
  assert(progress.floor <= progress.revision, 'the floor is at most the newest revision');
  assert(progress.gaps.length <= revisionGapsMax, 'a state has at most the maximum number of gaps');
  assert(progress.stateBytes >= 0, 'the size of the state is known before it is written');
  writer
    .u8(progress.accessVersion === 0 ? format : accessFormat)
    .varint(progress.appliedIndex)
    .varint(progress.appliedTerm)
    .varint(progress.revision)
    .varint(progress.floor)
    .varint(progress.sweptRevision)
    .varint(progress.peopleTimeMs)
    .varint(progress.clusterTimeMs)
    .varint(progress.sessionCount)
    .varint(progress.sessionSweepDueMs)
    .bytes(progress.sessionSweepAfter)
    .varint(progress.mirrorIdLast)
    .varint(progress.mirrorsVersion)
    .varint(progress.stateBytes)
    .u32(progress.chainLow >>> 0)
    .u32(progress.chainHigh >>> 0);
  if (progress.accessVersion > 0) writer.varint(progress.accessVersion).varint(progress.accessFloor);
  // Only a restored state has gaps.
  for (const { below, above } of progress.gaps) writer.varint(below).varint(above);
  return writer.cut();
}

export function decodeProgress(bytes: Uint8Array): StateProgress {
  const reader = new ByteReader(bytes);
  const found = reader.u8();
  assert(found >= 1 && found <= accessFormat, 'the row progress has a format that this version supports');
  const progress = {
    appliedIndex: reader.varint(),
    appliedTerm: reader.varint(),
    revision: reader.varint() as Revision,
    floor: reader.varint() as Revision,
    sweptRevision: reader.varint() as Revision,
    peopleTimeMs: reader.varint(),
    clusterTimeMs: reader.varint(),
    sessionCount: reader.varint(),
    sessionSweepDueMs: reader.varint(),
    sessionSweepAfter: reader.bytes(),
    mirrorIdLast: reader.varint(),
    mirrorsVersion: reader.varint(),
    stateBytes: found === 1 ? sizeUnknown : reader.varint(),
    chainLow: reader.u32() | 0,
    chainHigh: reader.u32() | 0,
    accessVersion: found === accessFormat ? reader.varint() : 0,
    accessFloor: found === accessFormat ? reader.varint() : 0,
    gaps: reader.remaining === 0 ? noGaps : readGaps(reader),
  };
  reader.end();
  return progress;
}

const noGaps: readonly RevisionGap[] = [];

function readGaps(reader: ByteReader): RevisionGap[] {
  const gaps: RevisionGap[] = [];
  while (reader.remaining > 0) gaps.push({ below: reader.varint() as Revision, above: reader.varint() as Revision });
  return gaps;
}
