import { TargetError } from '@env-cli/outbox';

import { restErrorOf } from '../failure.ts';

/** A long-running operation (google/longrunning/operations.proto). */
export interface Operation {
  readonly name: string;
  readonly done?: boolean;
  /** The operation failed. Its message can quote a value. */
  readonly error?: { readonly code?: number; readonly details?: readonly object[] };
}

/** Throws a `TargetError` if the operation failed at once, for example because Google rejects the change. */
export function requireStarted({ error }: Operation, doing: string): void {
  if (error !== undefined) throw restErrorOf(error.code ?? 2, { error }, doing);
}

/** Throws a `TargetError` if a page of a list does not contain all workloads. A missing one would seem to be deleted. */
export function requireAll({ unreachable = [] }: { readonly unreachable?: readonly string[] }): void {
  if (unreachable.length > 0)
    throw new TargetError('unavailable', `a list is incomplete: Google cannot reach ${unreachable.join(', ')}`);
}
