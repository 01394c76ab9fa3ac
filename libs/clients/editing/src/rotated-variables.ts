/**
 * A rollback must not publish a credential that a rotation has replaced. The history of the environment shows the writes of a rotator, so
 * this rule needs no right to read the state of the rotation.
 */
import { type DefinedVariable, type PlannedOperation, updateOf } from './definition.ts';
import { parseReason } from './reason.ts';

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
  /** The revision of the present value, or 0 if the variable is absent. */
  readonly presentRevision: number;
  /**
   * The revision with the value that the rollback keeps: the present one, or that of the rotator if the environment has none. A later
   * change can be the working credential, because a repair can take it over without a change.
   */
  readonly keptRevision: number;
  /** Whether the variable is inherited at the revision of the rollback. */
  readonly wasInherited: boolean;
}

/** The own variables that a rotator has written after `revision`, sorted by name. `history` begins with the newest change. */
export async function rotatedAfter(
  history: AsyncIterable<PastChange> | Iterable<PastChange>,
  revision: number,
): Promise<RotatedVariable[]> {
  const lastChanges = new Map<string, { readonly at: number; readonly after: Side }>();
  const pastOrigins = new Map<string, string | undefined>();
  const written = new Map<string, number>();
  // A repair can publish a new password for the same user. The change then lacks the user, and an earlier rotation has its name.
  const withoutPartner = new Set<string>();
  let count = 0;
  for await (const change of history) {
    const at = Number(change.revision);
    if ((at <= revision && withoutPartner.size === 0) || ++count > examinedChangesMax) break;
    for (const { name, before, after } of change.variables) {
      if (!lastChanges.has(name)) lastChanges.set(name, { at, after });
      if (at > revision) pastOrigins.set(name, before?.origin);
    }
    const names = rotatedIn(change);
    const partner = names.find((name) => withoutPartner.has(name));
    const writtenAt = partner === undefined ? at : written.get(partner)!;
    if (writtenAt <= revision) continue;
    for (const name of names) {
      if (names.length > 1) withoutPartner.delete(name);
      else if (!written.has(name)) withoutPartner.add(name);
      if (!written.has(name)) written.set(name, writtenAt);
    }
  }
  return [...written.keys()].toSorted().map((name) => {
    const { at, after } = lastChanges.get(name)!;
    return {
      name,
      revision: written.get(name)!,
      presentRevision: after ? at : 0,
      keptRevision: after && after.origin === undefined ? at : written.get(name)!,
      wasInherited: pastOrigins.get(name) !== undefined,
    };
  });
}

/** The variables that a rotator has changed itself. The change of a dependent has the reason of its source. */
function rotatedIn({ reason, variables }: PastChange): string[] {
  if (!parseReason(reason).isRotation) return [];
  return variables.flatMap(({ name, before, after }) => {
    const { origin, template } = (after ?? before)!;
    return origin === undefined && template === undefined ? name : [];
  });
}

/** The operations after a restore that give the variables their kept values. `reveal` reads variables of a revision. */
export async function planRotatedValues(
  environment: string,
  rotated: readonly RotatedVariable[],
  reveal: (names: readonly string[], revision: number) => Promise<readonly DefinedVariable[]>,
): Promise<PlannedOperation[]> {
  if (rotated.length === 0) return [];
  const values: DefinedVariable[] = [];
  for (const revision of new Set(rotated.map((each) => each.keptRevision))) {
    const names = rotated.filter((each) => each.keptRevision === revision).map(({ name }) => name);
    values.push(...(await reveal(names, revision)));
  }
  // A set alone would keep the type and the expiry of the restored variable. The cluster refuses to unset an inherited one.
  const own = rotated.filter(({ wasInherited }) => !wasInherited).map(({ name }) => name);
  return [
    ...(own.length === 0 ? [] : [{ kind: 'unset', environment, names: own } as const]),
    { kind: 'set', environment, variables: Object.fromEntries(values.map((each) => [each.name, updateOf(each)])) },
  ];
}

/** The sentence that explains why these variables do not return to `revision`. */
export function rotatedProblem(rotated: readonly RotatedVariable[], revision: number): string {
  const names = rotated.map(({ name }) => name).join(', ');
  return `A rotation has replaced ${names} after revision ${revision}, so the earlier credential may no longer work`;
}

/** What a rollback to `revision` does with these variables. Its list of differences can omit them. */
export function rotatedNotice(rotated: readonly RotatedVariable[], revision: number): string {
  const start = `${rotatedProblem(rotated, revision)}. The rollback keeps`;
  const changed = rotated.filter((each) => each.keptRevision > each.revision);
  if (changed.length === 0) return `${start} the values of the last rotation.`;
  const names = changed.map(({ name }) => name).join(', ');
  const last = Math.max(...changed.map((each) => each.revision));
  return `${start} the present values. To undo the changes since the last rotation, roll back ${names} to revision ${last}.`;
}
