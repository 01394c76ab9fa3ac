import { TargetDenial, TargetError } from '@env-cli/outbox';

/** Maximum number of labels of a resource (Secret.labels in resources.proto). */
export const labelsMax = 64;

/** Why a mirror cannot read or stamp one object, as a phrase after its name. */
export interface Problem {
  readonly problem: string;
}

/** Google cannot decrypt one object. */
export class KeyUnusable extends TargetError {}

/** Converts an error that can concern a single object. Throws all others. */
export function problemOf(error: unknown): Problem {
  if (error instanceof TargetDenial) return { problem: `cannot be read without the permission ${error.permission}` };
  if (error instanceof KeyUnusable) return { problem: 'cannot be read, because Google cannot use its KMS key' };
  throw error;
}

/** Null if an object with the labels of other programs has space for those of a mirror. */
export function labelsProblem(foreign: object, neededCount: number): Problem | null {
  const { length } = Object.keys(foreign);
  return length + neededCount <= labelsMax
    ? null
    : { problem: `has ${length} of ${labelsMax} labels, and a mirror needs ${neededCount}` };
}
