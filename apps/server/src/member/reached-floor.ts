import { featureLevelMin } from '@env-cli/environments';
import { readClusterIdentity, type ReadTables } from '@env-cli/keyspace';

/** Whether a state may use compression and the write buffer. Below the floor, the version that wrote it must still be able to read it. */
export function hasReachedFloor(tables: ReadTables): boolean {
  return (readClusterIdentity(tables)?.featureLevel ?? 0) >= featureLevelMin;
}
