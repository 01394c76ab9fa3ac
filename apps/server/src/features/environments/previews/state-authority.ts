/** Any editor can create the state of a rotation, and can name any environment in it. */
import { getEnvironment } from '@env-cli/environments';
import { readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import { type RotationState, stateVariable } from '@env-cli/rotation';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';

/**
 * Whether the author of a state may write the environment that it names. The groups of an absent author are unknown, so it is also enough
 * that the author has written a variable of the rotation.
 */
export function hasAuthority({ tables, rights }: Snapshot, namespace: string, name: string, state: RotationState): boolean {
  const { environment, variables = [] } = state;
  const written = lastWriteOf(tables, namespace, name, stateVariable);
  // Another user can have changed the environment of the state since, for example an administrator who has added a label.
  const author = written?.isExact ? written.author : '';
  if (rights.of(author).allows('write', { namespace, name: environment })) return true;
  return author !== '' && variables.some((variable) => lastWriteOf(tables, namespace, environment, variable)?.author === author);
}

/** The author of an own variable. After a compaction of that write, it is the author of the oldest state that is left. */
function lastWriteOf(
  tables: ReadTables,
  namespace: string,
  name: string,
  variable: string,
): { readonly author: string; readonly isExact: boolean } | null {
  const newest = getEnvironment(tables, { namespace, name, revision: null });
  const cursor = newest.kind === 'found' ? newest.environment.cursorAt(variable) : null;
  // A linked value changes in the name of the author of its source.
  if (!cursor || cursor.origin !== '' || cursor.details?.template !== undefined) return null;
  const revision = toRevision(Math.max(cursor.changedRevision, readProgress(tables).floor));
  const past = getEnvironment(tables, { namespace, name, revision });
  if (past.kind !== 'found') return null;
  return { author: past.environment.modifiedBy, isExact: past.environment.modifyRevision === cursor.changedRevision };
}
