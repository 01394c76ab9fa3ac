import { PolicySet, type RequestState } from '@env-cli/environments';
import { readClusterIdentity, type ReadTables } from '@env-cli/keyspace';
import type { Federation } from '@env-cli/regions';

/** This member's clock stands in for that of the leader. */
export function requestStateOf(tables: ReadTables, federation: Federation | null): RequestState {
  return { tables, federation, policies: new PolicySet(tables), identity: readClusterIdentity(tables), nowMs: Date.now() };
}
