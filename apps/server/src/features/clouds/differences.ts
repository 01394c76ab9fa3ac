import { getEnvironment } from '@env-cli/environments';
import { losesValue } from '@env-cli/formats';
import type { EnvironmentReader } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';
import { CloudDifference } from '@env-cli/wire';

import { Refused } from '../../calls/errors/refusal.ts';
import type { OpenState } from '../../calls/reads/snapshot.ts';
import { plaintextOf } from '../../calls/secrets/secrets.ts';
import { type ComparableVariable, digestOf } from './comparable-content.ts';
import type { StoredVariable } from './stored-content.ts';

/** A variable of a store or of the cluster. Contains no value. */
export interface Difference {
  readonly name: string;
  readonly difference: CloudDifference;
  /** Whether the variable is a secret in the cluster, or would become one with an import. */
  readonly secret: boolean;
}

/** The environment of the cluster; null if it does not exist. */
export function clusterEnvironmentOf({ tables }: OpenState, namespace: string, name: string): EnvironmentReader | null {
  const found = getEnvironment(tables, { namespace, name, revision: null });
  return found.kind === 'found' ? found.environment : null;
}

/** Compares variables of a store with an environment of the cluster. The result is sorted by name. */
export function differencesOf(
  stored: readonly ComparableVariable[],
  environment: EnvironmentReader | null,
  { secrets }: OpenState,
): readonly Difference[] {
  const byName = new Map(stored.map((variable) => [variable.name, variable]));
  const differences: Difference[] = [];
  const cursor = environment?.variables();
  while (cursor?.next() === true) {
    const { name, secret } = cursor;
    const other = byName.get(name);
    byName.delete(name);
    if (other === undefined) {
      differences.push({ name, secret, difference: CloudDifference.ONLY_IN_CLUSTER });
      continue;
    }
    const place = { namespace: environment!.namespace, environment: environment!.name };
    const isEqual = (other.hash ?? digestOf)(plaintextOf(secrets, place, cursor)) === other.digest;
    differences.push({ name, secret, difference: isEqual ? CloudDifference.EQUAL : CloudDifference.CHANGED });
  }
  for (const { name, secret } of byName.values()) {
    differences.push({ name, secret, difference: CloudDifference.ONLY_IN_STORE });
  }
  return differences.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The names whose values an import would replace by an empty value or a placeholder. */
export function lostNamesOf(
  stored: readonly StoredVariable[],
  environment: EnvironmentReader | null,
  { secrets }: OpenState,
): readonly string[] {
  const values = new Map(stored.map(({ name, value }) => [name, decodeUtf8(value)]));
  const names: string[] = [];
  for (const cursor = environment?.variables(); cursor?.next();) {
    const { name, secret } = cursor;
    const value = values.get(name);
    if (value === undefined || !losesValue(value, { secret })) continue;
    const present = plaintextOf(secrets, { namespace: environment!.namespace, environment: environment!.name }, cursor);
    if (losesValue(value, { secret, value: decodeUtf8(present) })) names.push(name);
  }
  return names;
}

/** Throws `Refused` if an import would end a link. */
export function requireOwnValues(differences: readonly Difference[], environment: EnvironmentReader): void {
  const changed = new Set(differences.flatMap(({ name, difference }) => (difference === CloudDifference.CHANGED ? name : [])));
  for (const cursor = environment.variables(); cursor.next();)
    if (cursor.origin !== '' && changed.has(cursor.name))
      throw new Refused({ code: 'import-derived', environment: environment.name, variable: cursor.name });
}
