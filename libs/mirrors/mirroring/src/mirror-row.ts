import type { Revision } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { readBinding, type StoredBinding, writeBinding } from './custody-change.ts';
import { readDefinition, writeDefinition } from './definition-codec.ts';
import type { MirrorDefinition } from './definition.ts';

/**
 * Work on all rows of a mirror. Each log entry runs a step of a few rows. Requested phases are merged and run in this order:
 *
 * - `redeliver`: makes every selected environment pending, because the target must be written in another way.
 * - `select`: makes every selected environment pending whose newest revision the target does not hold.
 * - `withdraw-delivered`: makes withdrawals pending for delivered environments that are no longer selected.
 * - `withdraw-pending`: replaces pending deliveries by withdrawals if the environment is no longer selected.
 *   Both phases remove the rows of environments for which this region is not responsible, without a withdrawal, or mark
 *   them as abandoned.
 * - `retry`: makes failed deliveries pending again.
 * - `drop-pending`, `drop-delivered`: remove the rows of the mirror, and then the mirror.
 * - `forget`: removes the rows of abandoned environments. Feature level 5.
 */
export const mirrorPhases = [
  'redeliver',
  'select',
  'withdraw-delivered',
  'withdraw-pending',
  'retry',
  'drop-pending',
  'drop-delivered',
  'forget',
] as const;

export type MirrorPhase = (typeof mirrorPhases)[number];

/** A mirror in the replicated state. */
export interface MirrorRow {
  /** The ID in the keys of outbox and delivery rows. It is never reused. */
  readonly id: number;
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  /** The revision of the cluster when the mirror was created. */
  readonly createRevision: Revision;
  /** The revision of the cluster when the definition last changed. */
  readonly modifyRevision: Revision;
  /** The mirror has existed since this time at least: its creation, or its last change below feature level 6. */
  readonly sinceMs: number;
  /** Whether the mirror is being deleted: it selects nothing, and is removed after its withdrawals. */
  readonly deleting: boolean;
  /** Number of outbox rows of the mirror. */
  readonly pendingCount: number;
  /** Number of delivery rows with a dead letter. */
  readonly failedCount: number;
  /** The remaining phases in their order. The first one is in progress. */
  readonly phases: readonly MirrorPhase[];
  /** The environment after which the current phase continues. Empty at the start of a phase. */
  readonly phaseAfter: string;
  /** Absent until one of its fields is set, which needs feature level 5. */
  readonly custody?: Custody;
}

/** What a mirror knows about objects at its target that it can no longer update, and about who may write there. */
export interface Custody {
  /** Number of delivery rows that are abandoned. */
  readonly abandonedCount: number;
  /** Whether an operator has accepted abandoned objects. A scan of the target then does not report them again. */
  readonly hasForgotten: boolean;
  /** The highest epoch whose stamp has stopped the mirror, or 0. */
  readonly fencedEpoch: number;
  /** The epoch for stamps since an operator took the target back, and the time of that command. Otherwise 0. */
  readonly takenEpoch: number;
  readonly takenMs: number;
  /** Absent until an environment has left a place whose names contain none, or an operator has chosen one. Needs feature level 9. */
  readonly binding?: StoredBinding;
}

const fullCustody: Custody = { abandonedCount: 0, hasForgotten: false, fencedEpoch: 0, takenEpoch: 0, takenMs: 0 };

export function custodyOf({ custody }: MirrorRow): Custody {
  return custody ?? fullCustody;
}

export function withCustody(mirror: MirrorRow, change: Partial<Custody>): MirrorRow {
  return { ...mirror, custody: { ...custodyOf(mirror), ...change } };
}

const plainFormat = 1;
/** The fields of {@link Custody} follow the definition. */
const custodyFormat = 2;
/** The binding follows the other fields of the custody. */
const bindingFormat = 3;

/** Encodes a row of `mirrors`. Its key is namespace, a zero byte, name. */
export function encodeMirror(mirror: MirrorRow): Uint8Array {
  let phases = 0;
  for (const phase of mirror.phases) phases |= 1 << mirrorPhases.indexOf(phase);
  const writer = new ByteWriter(256)
    .u8(mirror.custody === undefined ? plainFormat : mirror.custody.binding === undefined ? custodyFormat : bindingFormat)
    .u32(mirror.id)
    .varint(mirror.createRevision)
    .varint(mirror.modifyRevision)
    .varint(mirror.sinceMs)
    .u8(mirror.deleting ? 1 : 0)
    .varint(mirror.pendingCount)
    .varint(mirror.failedCount)
    .varint(phases)
    .text(mirror.phaseAfter);
  writeDefinition(writer, mirror.definition);
  if (mirror.custody !== undefined) {
    const { abandonedCount, hasForgotten, fencedEpoch, takenEpoch, takenMs, binding } = mirror.custody;
    writer.varint(abandonedCount).u8(Number(hasForgotten)).varint(fencedEpoch).varint(takenEpoch).varint(takenMs);
    if (binding !== undefined) writeBinding(writer.varint(binding.revision), binding);
  }
  return writer.take();
}

export function decodeMirror(namespace: string, bytes: Uint8Array): MirrorRow {
  const reader = new ByteReader(bytes);
  const format = reader.u8();
  if (format < plainFormat || format > bindingFormat) throw new MalformedBytes('an unknown format of a mirror');
  const id = reader.u32();
  const createRevision = reader.varint() as Revision;
  const modifyRevision = reader.varint() as Revision;
  const sinceMs = reader.varint();
  const deleting = reader.u8() === 1;
  const pendingCount = reader.varint();
  const failedCount = reader.varint();
  const phases = reader.varint();
  const phaseAfter = reader.text();
  const definition = readDefinition(reader);
  const custody = format !== plainFormat && {
    abandonedCount: reader.varint(),
    hasForgotten: reader.u8() === 1,
    fencedEpoch: reader.varint(),
    takenEpoch: reader.varint(),
    takenMs: reader.varint(),
    ...(format === bindingFormat && { binding: { revision: reader.varint(), ...readBinding(reader) } }),
  };
  reader.end();
  return {
    id,
    namespace,
    definition,
    createRevision,
    modifyRevision,
    sinceMs,
    deleting,
    pendingCount,
    failedCount,
    phases: mirrorPhases.filter((_phase, place) => (phases & (1 << place)) !== 0),
    phaseAfter,
    ...(custody && { custody }),
  };
}

/** Adds phases to a mirror. The current phase starts again if it is requested again, or if an earlier phase is added. */
export function withPhases(mirror: MirrorRow, requested: readonly MirrorPhase[]): MirrorRow {
  if (requested.length === 0) return mirror;
  const phases = mirrorPhases.filter((phase) => mirror.phases.includes(phase) || requested.includes(phase));
  const goesOn = phases[0] === mirror.phases[0] && !requested.includes(phases[0]!);
  return { ...mirror, phases, phaseAfter: goesOn ? mirror.phaseAfter : '' };
}
