import {
  environmentAfter,
  type EnvironmentReader,
  type NetChange,
  protectedMovesLevel,
  type ReadTables,
} from '@env-cli/keyspace';

import { type Protection, strengthOf } from '../protections/protection.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { Write } from '../writes/write.ts';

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
    const [before, after] = [protectionsOf(environment), protectionsOf(to)];
    if (before.length === 0 || isAsStrict(after, before)) continue;
    // The proposed protection replaces that of the new name itself.
    const ofFolders = after.filter(({ scope }) => scope !== to);
    const lost = before.filter((old) => !ofFolders.some((each) => replaces(each, old)));
    return {
      code: 'move-unprotected',
      namespace,
      environment,
      to,
      ...replacementOf(lost.length === 0 ? before : lost),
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

/** Whether each protection has a replacement, and no further principal writes without a request. */
function isAsStrict(after: readonly Protection[], before: readonly Protection[]): boolean {
  return (
    before.every((old) => after.some((each) => replaces(each, old))) &&
    (['exempt', 'emergency'] as const).every((list) => isSubset(inAll(after, list), inAll(before, list)))
  );
}

/** Whether a protection needs as many approvals as the old one, from no other persons. */
function replaces(each: Protection, old: Protection): boolean {
  return (
    old.isSelfApproved ||
    (strengthOf([each]) >= old.approvals &&
      isSubset(each.approvers, old.approvers) &&
      isSubset(authorsOf(each), [...old.approvers, ...authorsOf(old)]))
  );
}

/** One protection that replaces all of these. It has no approvers if they have too few in common. */
function replacementOf(lost: readonly Protection[]) {
  const approvals = strengthOf(lost);
  const strongest = lost.find((each) => strengthOf([each]) === approvals)!;
  const common = (list: 'approvers' | 'authors' | 'pipelines'): string[] =>
    (strongest[list] ?? []).filter((name) => {
      const alone = { ...strongest, approvers: [], authors: [], pipelines: [], [list]: [name] };
      return lost.every((old) => replaces(alone, old));
    });
  const approvers = common('approvers');
  const areEnough = approvers.length >= approvals || approvers.some((name) => name.startsWith('group:'));
  return {
    approvals,
    approvers: areEnough ? approvers.join() : '',
    authors: common('authors').join(),
    pipelines: common('pipelines').join(),
  };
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
