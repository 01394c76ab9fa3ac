import {
  type ChangeBatch,
  type ChangesLimit,
  readChangesAfter,
  readProgress,
  type ReadTables,
  type Revision,
} from '@env-cli/keyspace';

import { history } from './environment-history.ts';
import { refusalOfRevision } from './state-position.ts';
import type { Refusal } from '../results/command-refusal.ts';

/** Changes of all namespaces after a revision, in order. A revision is never split. */
export type ChangesResult =
  ({ readonly kind: 'changes' } & ChangeBatch) | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Returns the changes after `after` for watches, limited by rows and bytes. `after` must not be compacted. */
export function changesAfter(tables: ReadTables, after: Revision, limit: ChangesLimit): ChangesResult {
  const position = readProgress(tables);
  const refusal = refusalOfRevision(after, position);
  if (refusal !== null) return { kind: 'refused', refusal };
  return { kind: 'changes', ...readChangesAfter(tables, after, position.revision, limit) };
}

/**
 * Like {@link changesAfter}, for one environment, without reading the changes of the others. Returns all of them up to the newest
 * revision, or null if they exceed the limit or `after` cannot be read.
 */
export function allChangesOf(
  tables: ReadTables,
  environment: { readonly namespace: string; readonly name: string },
  after: Revision,
  limit: ChangesLimit,
): ChangeBatch | null {
  const position = readProgress(tables);
  if (refusalOfRevision(after, position) !== null) return null;
  const page = history(tables, { namespace: environment.namespace, name: environment.name, upTo: null, after, ...limit });
  if (page.kind === 'refused' || page.next !== null) return null;
  return { changes: page.changes.toReversed(), upTo: position.revision, more: false };
}
