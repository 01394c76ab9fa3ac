import type { ReadTables } from '@env-cli/keyspace';

import { readDeliveries, readDelivery } from './delivery-rows.ts';
import { readOutbox, readOutboxRow } from './outbox-rows.ts';

/** The scope of a protection: an environment, a folder with a final `/`, or all names if it is empty. */
export interface ProtectedScope {
  readonly namespace: string;
  readonly scope: string;
  /** The approvals by other people that a change needs. 0 with self-approval. */
  readonly approvals: number;
}

export function isFolderScope(scope: string): boolean {
  return scope === '' || scope.endsWith('/');
}

/** The part of a scope that a mirror with this prefix can select; null if there is none. A folder becomes a prefix of names. */
export function selectablePart(scope: string, prefix: string): NameRange | null {
  const isPrefix = isFolderScope(scope);
  if (scope.startsWith(prefix)) return { names: scope, isPrefix };
  return isPrefix && prefix.startsWith(scope) ? { names: prefix, isPrefix } : null;
}

/** One name, or all names with a prefix. */
export interface NameRange {
  readonly names: string;
  readonly isPrefix: boolean;
}

/** The protections that apply to an environment. */
export function scopesOver(all: readonly ProtectedScope[], namespace: string, environment: string): ProtectedScope[] {
  return all.filter(
    (each) =>
      each.namespace === namespace &&
      (isFolderScope(each.scope) ? environment.startsWith(each.scope) : environment === each.scope),
  );
}

/** The environments that a mirror has delivered or owes. Reads at most `limit` rows of each kind. */
export function trackedNames(tables: ReadTables, mirror: number, { names, isPrefix }: NameRange, limit: number): string[] {
  const isTracked = names !== '' && (readDelivery(tables, mirror, names) ?? readOutboxRow(tables, mirror, names)) !== null;
  const after = isPrefix ? [readDeliveries, readOutbox].flatMap((read) => namesOf(read(tables, mirror, names, limit))) : [];
  return [...new Set([...(isTracked ? [names] : []), ...after.filter((name) => name.startsWith(names))])];
}

function namesOf(rows: readonly { readonly environment: string }[]): string[] {
  return rows.map(({ environment }) => environment);
}
