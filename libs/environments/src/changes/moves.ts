import { environmentAfter, type EnvironmentReader, type NetChange, type ReadTables } from '@env-cli/keyspace';

import { type Protection, strengthOf } from '../protections/protection.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { Write } from '../writes/write.ts';

/** From this level on, a move cannot end a protection. */
const protectedMovesLevel = 6;

/** An environment that a write deletes or creates. */
interface MoveSide {
  readonly name: string;
  /** The names of its variables, sorted. */
  readonly variables: readonly string[];
}

/**
 * Pairs the deleted environments of a write with created ones that have the same variables. A single pair needs more than half of them.
 * No operation says that it is a move, and a comparison of values would let a caller test guesses of a secret.
 */
export function movesAmong<Side extends MoveSide>(deleted: readonly Side[], created: readonly Side[]): [from: Side, to: Side][] {
  if (deleted.length === 1 && created.length === 1) {
    const [from, names] = [deleted[0]!, new Set(created[0]!.variables)];
    if (2 * from.variables.filter((name) => names.has(name)).length > from.variables.length) return [[from, created[0]!]];
  }
  const moves = new Map<Side, Side>();
  const [unpaired, sorted] = [new Set(created.toSorted(byName)), deleted.toSorted(byName)];
  // The environments of a moved folder often have the same variables, but each keeps the end of its name.
  for (const endOf of [(name: string) => name.slice(name.lastIndexOf('/') + 1), () => '']) {
    const keyOf = ({ name, variables }: Side): string => `${endOf(name)} ${variables.join()}`;
    const candidates = new Map<string, Side[]>();
    for (const to of unpaired) candidates.set(keyOf(to), [...(candidates.get(keyOf(to)) ?? []), to]);
    for (const from of sorted) {
      const to = moves.has(from) ? undefined : candidates.get(keyOf(from))?.shift();
      if (to !== undefined && unpaired.delete(to)) moves.set(from, to);
    }
  }
  return [...moves];
}

function byName(one: MoveSide, other: MoveSide): number {
  return one.name < other.name ? -1 : 1;
}

/** Refuses a move to a name with less protection. No cause is exempt, because only an administrator ends a protection. */
export function refusalOfMoves(tables: ReadTables, changes: readonly NetChange[], { author, settings }: Write): Refusal | null {
  const { namespace } = author;
  const protectionsOf = (name: string): Protection[] => settings.policies.protectionsOf(tables, namespace, name);
  const deleted = changes.filter(({ kind }) => kind === 'deleted');
  if (settings.featureLevel < protectedMovesLevel || deleted.every(({ name }) => protectionsOf(name).length === 0)) return null;
  const moves = movesAmong(
    deleted.map(({ before }) => sideOf(before!)),
    changes.filter(({ kind }) => kind === 'created').map((change) => sideOf(environmentAfter(change)!)),
  );
  for (const [{ name: environment }, { name: to }] of moves) {
    const before = protectionsOf(environment);
    if (before.length === 0 || isAsStrict(protectionsOf(to), before)) continue;
    const approvals = strengthOf(before);
    const strongest = before.find((each) => strengthOf([each]) === approvals)!;
    return {
      code: 'move-unprotected',
      namespace,
      environment,
      to,
      approvals,
      approvers: strongest.approvers.join(),
      authors: strongest.authors.join(),
      pipelines: (strongest.pipelines ?? []).join(),
      exempt: inAll(before, 'exempt').join(),
      emergency: inAll(before, 'emergency').join(),
    };
  }
  return null;
}

function sideOf(environment: EnvironmentReader): MoveSide {
  const variables: string[] = [];
  for (const cursor = environment.variables(); cursor.next();) variables.push(cursor.name);
  return { name: environment.name, variables };
}

/** Whether one protection needs as many approvals from no other persons, and no further principal writes without a request. */
function isAsStrict(after: readonly Protection[], before: readonly Protection[]): boolean {
  const strength = strengthOf(before);
  const approvers = before.flatMap((each) => each.approvers);
  const authors = before.flatMap((each) => [...each.approvers, ...authorsOf(each)]);
  const hasSamePeople = (each: Protection): boolean => isSubset(each.approvers, approvers) && isSubset(authorsOf(each), authors);
  return (
    after.some((each) => strength === 0 || (strengthOf([each]) >= strength && hasSamePeople(each))) &&
    (['exempt', 'emergency'] as const).every((list) => isSubset(inAll(after, list), inAll(before, list)))
  );
}

function authorsOf({ authors, pipelines = [] }: Protection): string[] {
  return [...authors, ...pipelines];
}

/** A name passes the protections of an environment only if each of them lists it. */
function inAll(protections: readonly Protection[], list: 'exempt' | 'emergency'): readonly string[] {
  return (protections[0]![list] ?? []).filter((name) => protections.every((each) => each[list]?.includes(name)));
}

function isSubset(names: readonly string[], of: readonly string[]): boolean {
  return names.every((name) => of.includes(name));
}
