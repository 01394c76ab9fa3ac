/** The rules for an object that a mirror has removed in a reversible way, and whose variable returns. */
import { isOwnFor, type Stamp, type StampOwner } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

import type { ObjectTarget } from './rendering.ts';
import type { StepOf } from './steps.ts';

/** The stamp with which a mirror restores an object. Each mirror of the same cluster may do so, and keeps the origin. Null: this one may not. */
export function reclaimedStampOf(removed: Stamp | null | undefined, owner: StampOwner, environment: string): Stamp | null {
  if (removed?.clusterId !== owner.clusterId) return null;
  const taken = { ...removed, mirror: owner.mirror, environment, revision: 0 };
  return isOwnFor(removed, owner, environment) ? removed : taken;
}

/**
 * Whether an object that has just been restored needs the value of a step. `valueHash` is null if it has no readable value.
 * Throws `in-progress` for an adopted JSON object, because the step was planned without its form.
 */
export function needsWriteAfterRestore(
  { layout }: Pick<ObjectTarget, 'layout'>,
  { key, stamp }: StepOf<'write'>,
  valueHash: string | null,
): boolean {
  if (valueHash === stamp.valueHash) return false;
  if (valueHash === null || layout !== 'blob' || stamp.origin !== 'adopted') return true;
  throw new TargetError('in-progress', `${key} was restored, and the mirror compares it again`);
}
