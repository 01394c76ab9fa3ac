/** A mirror cannot read a removed value without making it readable for all. A removal therefore records what a later write must know. */
import type { ObservedKey, Stamp } from '@env-cli/mirroring';
import { contentHash, fieldTypesOf, type KeyedHash, withFields } from '@env-cli/outbox';
import type { StepOf } from '@env-cli/provider-common';

import { labelHash } from './label-hash.ts';

export interface RemovedValue {
  /** Those of the mirror that removes or restores the object. */
  readonly stamps: readonly Stamp[];
  /** Identifies the variables, whatever their order and their types in a JSON object are. Undefined if they cannot be read. */
  readonly fingerprint: string | undefined;
}

export function removedValueOf({ stamps, form }: ObservedKey, hash: KeyedHash): RemovedValue {
  const stamp = stamps.at(-1)!;
  // A stamp of 0.6.0 has no types.
  const types = fieldTypesOf(form?.fields ?? [], stamp.fieldTypes, hash);
  return { stamps: [...stamps.slice(0, -1), { ...stamp, ...types }], fingerprint: form && labelHash(form.variablesHash) };
}

/** Whether a step writes the removed value. Any other value must not make a leaked one readable again. */
export function isUndo({ stamp, found }: StepOf<'write'>, fingerprint: string | undefined): boolean {
  return stamp.valueHash === found?.valueHash || labelHash(stamp.valueHash) === fingerprint;
}

/** Gives a new value the types of the removed one. Its step was planned without them. */
export function withRemovedTypes(step: StepOf<'write'>, hash: KeyedHash): StepOf<'write'> {
  const recorded = step.found?.stamps.at(-1)?.fieldTypes;
  if (recorded === undefined || step.found?.valueHash !== null) return step;
  const { bytes, fieldTypes = recorded } = withFields(step.bytes, [], recorded, hash);
  return { ...step, bytes, stamp: { ...step.stamp, fieldTypes, valueHash: contentHash(hash, bytes, '') } };
}
