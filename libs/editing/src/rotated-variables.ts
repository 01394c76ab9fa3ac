/**
 * A rollback must not publish a credential that a rotation has replaced. The history of the environment shows the writes of a rotator, so
 * this rule needs no right to read the state of the rotation.
 */
import { type DefinedVariable, type PlannedOperation, updateOf } from './definition.ts';

/** The start of the reason that a rotator gives for each write. */
const rotationReason = /^rotation \d+: /;

/** The newest changes of an environment that one rollback examines. */
const examinedChangesMax = 100_000;

type Side = { readonly origin?: string | undefined; readonly template?: unknown } | null | undefined;

export interface PastChange {
  readonly revision: number | bigint;
  readonly reason: string;
  readonly variables: readonly { readonly name: string; readonly before?: Side; readonly after?: Side }[];
}

export interface RotatedVariable {
  readonly name: string;
  /** The revision of the last write of a rotator. */
  readonly revision: number;
  /** Whether this write has removed the variable. */
  readonly isRemoved: boolean;
  /** The revision of the present value, or 0 if the variable is absent. */
  readonly presentRevision: number;
}

/** The own variables that a rotator has written after `revision`, sorted by name. `history` begins with the newest change. */
export async function rotatedAfter(history: AsyncIterable<PastChange>, revision: number): Promise<RotatedVariable[]> {
  const presentRevisions = new Map<string, number>();
  const rotated = new Map<string, RotatedVariable>();
  let count = 0;
  for await (const change of history) {
    const at = Number(change.revision);
    if (at <= revision || ++count > examinedChangesMax) break;
    for (const { name, before, after } of change.variables) {
      if (!presentRevisions.has(name)) presentRevisions.set(name, after ? at : 0);
      // The change of a dependent has the reason of its source.
      const { origin, template } = (after ?? before)!;
      if (rotated.has(name) || origin !== undefined || template !== undefined || !rotationReason.test(change.reason)) continue;
      rotated.set(name, { name, revision: at, isRemoved: !after, presentRevision: presentRevisions.get(name)! });
    }
  }
  return [...rotated.keys()].toSorted().map((name) => rotated.get(name)!);
}

/** The operations after a restore that give the variables the values of their last rotation. `reveal` reads variables of a revision. */
export async function planRotatedValues(
  environment: string,
  rotated: readonly RotatedVariable[],
  reveal: (names: readonly string[], revision: number) => Promise<readonly DefinedVariable[]>,
): Promise<PlannedOperation[]> {
  if (rotated.length === 0) return [];
  const written = rotated.filter(({ isRemoved }) => !isRemoved);
  const values: DefinedVariable[] = [];
  for (const revision of new Set(written.map((each) => each.revision))) {
    const names = written.filter((each) => each.revision === revision).map(({ name }) => name);
    values.push(...(await reveal(names, revision)));
  }
  // A set alone would keep the type and the expiry of the restored variable.
  return [
    { kind: 'unset', environment, names: rotated.map(({ name }) => name) },
    { kind: 'set', environment, variables: Object.fromEntries(values.map((each) => [each.name, updateOf(each)])) },
  ];
}

/** The sentence that explains why these variables do not return to `revision`. */
export function rotatedProblem(rotated: readonly RotatedVariable[], revision: number): string {
  const names = rotated.map(({ name }) => name).join(', ');
  return `A rotation has replaced ${names} after revision ${revision}, so the earlier credential may no longer work`;
}
