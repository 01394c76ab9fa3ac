import { readClusterIdentity, type ReadTables, toRevision } from '@env-cli/keyspace';

import { type Conflict, type ConflictId, conflictsIn } from '../conflict.ts';
import type { Scope } from '../placement.ts';
import { byStamp, ConflictResolver, type LostWrite } from './conflict-resolver.ts';
import { environmentOf, type RegisterValues, valuesOf } from './register-values.ts';
import { readSharedEnvironment, sharedNames } from './shared-rows.ts';

/** The conflicts of shared environments together with the stored ones, sorted by name and number. */
export function* allConflictsIn(tables: ReadTables, scope: Scope, after: ConflictId | null = null): Generator<Conflict> {
  const shared = sharedConflictsIn(tables, scope, after);
  let next = shared.next();
  for (const stored of conflictsIn(tables, scope, after)) {
    for (; !next.done && isBefore(next.value, stored); next = shared.next()) yield next.value;
    yield stored;
  }
  for (; !next.done; next = shared.next()) yield next.value;
}

/** The present environment with the values of lost writes, under the name of the last one. */
export function conflictOf(
  { namespace, name }: Pick<Conflict, 'namespace' | 'name'>,
  resolver: ConflictResolver,
  lost: readonly LostWrite[],
  present: RegisterValues,
): Conflict {
  const { number, origin, principal } = lost.at(-1)!.write;
  const values = resolver.valuesWith(lost, present);
  const [revision, timeMs] = [toRevision(0), origin.timeMs];
  const head = {
    createRevision: revision,
    createTimeMs: timeMs,
    modifyRevision: revision,
    modifyTimeMs: timeMs,
    modifiedBy: principal,
    version: 1,
  };
  const environment = values && environmentOf(namespace, name, head, values);
  return { namespace, name, revision: number, origin, principal, environment, lostKeys: lost.flatMap(({ keys }) => keys) };
}

function* sharedConflictsIn(tables: ReadTables, scope: Scope, after: ConflictId | null): Generator<Conflict> {
  const { namespace } = scope;
  for (const name of sharedNames(tables, 'conflicts', scope, after?.name)) {
    const { row, live } = readSharedEnvironment(tables, namespace, name);
    const resolver = new ConflictResolver(row!.state, row!.unit, readClusterIdentity(tables)!.hashKey);
    const all = resolver.lostWrites();
    // Taking a value creates a deleted environment, which settles all of its conflicts. So it takes the other values too.
    const present =
      live === null
        ? resolver.valuesWith(
            all.toSorted((a, b) => byStamp(a.write, b.write)),
            new Map(),
          )!
        : valuesOf(live);
    for (const lost of all)
      if (after === null || isBefore(after, { name, revision: lost.write.number }))
        yield conflictOf({ namespace, name }, resolver, [lost], present);
  }
}

function isBefore(a: ConflictId, b: ConflictId): boolean {
  return a.name === b.name ? a.revision < b.revision : a.name < b.name;
}
