import type { EnvironmentReader, ReadTables, IsSameValue, VariableChange, VariableCursor } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { type EnvironmentRequest, getEnvironment } from './get-environment.ts';
import type { Refusal } from '../results/command-refusal.ts';

/** The differences between two environments, or between two revisions of one. */
export type DiffResult =
  | {
      readonly kind: 'diff';
      /** Null if the environment did not exist at that revision. The caller compares labels and descriptions. */
      readonly left: EnvironmentReader | null;
      readonly right: EnvironmentReader | null;
      /**
       * Sorted by name, with the left value in `before` and the right value in `after`. Secrets are compared by their keyed
       * hashes.
       */
      readonly variables: readonly VariableChange[];
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** How to compare variables that are secret on at least one side. */
export interface DiffOptions {
  /** Compares a sealed value with a plain one. Without it, they differ. */
  readonly sameValue?: IsSameValue;
  /** Replaces the comparison of secrets, so that the result does not show whether two secrets are equal. */
  readonly sameSecret?: ((left: VariableCursor, right: VariableCursor) => boolean) | undefined;
  /** Whether `sameSecret` also compares these two plain variables. */
  readonly countsAsSecret?: (left: VariableCursor, right: VariableCursor) => boolean;
  /** Whether two variables count as different without a comparison. */
  readonly areIncomparable?: (left: VariableCursor, right: VariableCursor) => boolean;
}

/** Compares two environments. */
export function diff(
  tables: ReadTables,
  left: EnvironmentRequest,
  right: EnvironmentRequest,
  options: DiffOptions = {},
): DiffResult {
  const leftResult = getEnvironment(tables, left);
  if (leftResult.kind === 'refused') return leftResult;
  const rightResult = getEnvironment(tables, right);
  if (rightResult.kind === 'refused') return rightResult;
  const from = leftResult.kind === 'found' ? leftResult.environment : null;
  const to = rightResult.kind === 'found' ? rightResult.environment : null;
  return { kind: 'diff', left: from, right: to, variables: differences(from, to, options) };
}

/** The variables that differ, sorted by name. */
export function differences(
  left: EnvironmentReader | null,
  right: EnvironmentReader | null,
  { sameValue, sameSecret, countsAsSecret, areIncomparable }: DiffOptions,
): VariableChange[] {
  const found: VariableChange[] = [];
  const from = left?.variables();
  const to = right?.variables();
  let moreLeft = from?.next() ?? false;
  let moreRight = to?.next() ?? false;
  while (moreLeft || moreRight) {
    const name = moreRight && (!moreLeft || from!.compareName(to!.name) > 0) ? to!.name : from!.name;
    const onLeft = moreLeft && from!.compareName(name) === 0;
    const onRight = moreRight && to!.compareName(name) === 0;
    const isSame =
      onLeft &&
      onRight &&
      areIncomparable?.(from!, to!) !== true &&
      (sameSecret !== undefined && (from!.secret || to!.secret || countsAsSecret?.(from!, to!) === true)
        ? sameSecret(from!, to!)
        : isSameContent(from!, to!, sameValue));
    if (!isSame) {
      found.push({
        name,
        before: onLeft ? from!.copy() : null,
        after: onRight ? to!.copy() : null,
      });
    }
    if (onLeft) moreLeft = from!.next();
    if (onRight) moreRight = to!.next();
  }
  return found;
}

/** With `sameValue`, a derived variable is compared by its result, whatever its origin is. */
function isSameContent(left: VariableCursor, right: VariableCursor, sameValue: IsSameValue | undefined): boolean {
  if (left.hasSameContent(right, sameValue)) return true;
  if (sameValue === undefined || (left.origin === '' && right.origin === '')) return false;
  const isAlike = left.secret === right.secret && left.type === right.type && equalBytes(left.comment, right.comment);
  return isAlike && (left.details?.expireMs ?? 0) === (right.details?.expireMs ?? 0) && sameValue(left, right);
}
