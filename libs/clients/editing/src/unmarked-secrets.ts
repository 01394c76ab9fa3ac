import { stateLabel } from '@env-cli/rotation';

import { type DefinedEnvironment, ownVariablesOf } from './definition.ts';
import { proposesSecret } from './secret-likeness.ts';

/** The own plain variables that a member would mark if they were new. The state of a rotation must stay readable. */
export function unmarkedSecretsOf(environment: DefinedEnvironment): string[] {
  if (stateLabel in environment.labels) return [];
  const values = new Map(environment.variables.map(({ name, value }) => [name, value ?? undefined]));
  return ownVariablesOf(environment).flatMap(({ name, value, secret, template }) =>
    !secret && !template && value !== null && proposesSecret(name, value, (other) => values.get(other)) ? name : [],
  );
}
