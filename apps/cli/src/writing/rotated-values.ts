import type { Condition, Environments, Operation } from '@env-cli/client';
import { planRotatedValues, rotatedAfter, type RotatedVariable } from '@env-cli/editing';

import { listNames } from '../output/name-list.ts';

export interface RotatedFlags {
  readonly includeRotated?: boolean;
}

const pageSize = 200;

export function formatKeptRotated(environment: string, names: readonly string[], states: readonly string[] = []): string {
  const state = states.length === 0 ? '' : ` Its state is in ${listNames(states)}.`;
  return `Not changed in ${environment}, because a rotation writes them: ${listNames(names)}.${state} To change them too, add --include-rotated.`;
}

/** The variables that a rollback to `revision` must not restore. */
export async function readRotated(
  environments: Environments,
  environment: string,
  revision: number,
  { includeRotated = false }: RotatedFlags,
): Promise<RotatedVariable[]> {
  return includeRotated ? [] : await rotatedAfter(environments.history(environment, { pageSize, home: false }), revision);
}

/** The part of a rollback that keeps these variables. Its conditions fail if a further rotation is published meanwhile. */
export async function keepRotated(
  environments: Environments,
  environment: string,
  rotated: readonly RotatedVariable[],
): Promise<{ readonly operations: readonly Operation[]; readonly conditions: readonly Condition[] }> {
  return {
    operations: await planRotatedValues(
      environment,
      rotated,
      async (variables, revision) =>
        (await environments.get(environment, { variables, revision, view: 'full', home: false })).environment.variables,
    ),
    conditions: rotated.map(({ name: variable, presentRevision: revision }) => ({
      kind: 'variable-at-revision',
      environment,
      variable,
      revision,
    })),
  };
}
