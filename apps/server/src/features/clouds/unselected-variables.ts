import type { EnvironmentReader } from '@env-cli/keyspace';
import { type MirrorDefinition, selectsVariable } from '@env-cli/mirroring';
import { CloudDifference } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import type { ProposedMirror } from '../mirrors/definitions/proposed-mirror.ts';
import type { Difference } from './differences.ts';
import type { SkippedObject, StoredVariable } from './stored-content.ts';

/** The store of a mirror should lack the variables that the mirror does not deliver. One that it has is a difference, whatever its value is. */
export function selectedDifferences(definition: MirrorDefinition, differences: readonly Difference[]): Difference[] {
  return differences.flatMap((each) => {
    if (selectsVariable(definition, each)) return each;
    return each.difference === CloudDifference.ONLY_IN_CLUSTER ? [] : { ...each, difference: CloudDifference.ONLY_IN_STORE };
  });
}

/** Removes the variables that a mirror does not deliver from an import. Their old values would replace those of the cluster. */
export function withoutUnselected(
  definition: MirrorDefinition,
  stored: readonly StoredVariable[],
  environment: EnvironmentReader | null,
): { readonly variables: readonly StoredVariable[]; readonly omitted: readonly SkippedObject[] } {
  const unselected = new Set<string>();
  for (const cursor = environment?.variables(); cursor?.next();)
    if (!selectsVariable(definition, cursor)) unselected.add(cursor.name);
  const { variables = [], omitted = [] } = Object.groupBy(stored, ({ name }) => (unselected.has(name) ? 'omitted' : 'variables'));
  return {
    variables,
    omitted: omitted.map(({ key, name }) => ({ key, reason: `has ${name}, which the mirror does not deliver` })),
  };
}

/** An adoption would count objects that the mirror then never stamps or updates. */
export function requireAllVariables({ definition, current }: ProposedMirror): void {
  if ((current?.definition ?? definition).variables === undefined) return;
  const next =
    current === null
      ? 'Adopt the store, and then choose the variables'
      : 'To add an object to this mirror, set its variable to the same value. The mirror then adopts the object';
  throw invalid('mirror.variables', `must be all for the adoption of a whole store. ${next}`);
}
