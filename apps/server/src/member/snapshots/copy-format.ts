import { compressedCopyLevel } from '@env-cli/environments';
import { readClusterIdentity, type ReadTables } from '@env-cli/keyspace';

/** True if every version that can run this state reads compressed snapshots and backups. */
export function allowsCompression(tables: ReadTables): boolean {
  return (readClusterIdentity(tables)?.featureLevel ?? 0) >= compressedCopyLevel;
}
