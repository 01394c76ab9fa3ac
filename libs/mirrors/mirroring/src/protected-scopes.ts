import { bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';

import { environmentOfKey, mirrorEnvironmentKey } from './mirror-keys.ts';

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

/** The part of a scope that is among the names of a mirror; null if there is none. A folder becomes a prefix of names. */
export function selectablePart(scope: string, covered: NameRange): NameRange | null {
  const isPrefix = isFolderScope(scope);
  if (covered.isPrefix ? scope.startsWith(covered.names) : scope === covered.names) return { names: scope, isPrefix };
  return isPrefix && covered.names.startsWith(scope) ? covered : null;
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
  const from = mirrorEnvironmentKey(mirror, names);
  // No name contains one of these bytes.
  const range = { from: bytesOfBinaryString(from), to: bytesOfBinaryString(`${from}${isPrefix ? '\u00ff' : '\0'}`), limit };
  const rows = (['deliveries', 'outbox'] as const).flatMap((table) => tables.range(table, range));
  return [...new Set(rows.map(({ key }) => environmentOfKey(key)))];
}
