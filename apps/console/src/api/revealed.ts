import { type Variable, View } from '@env-cli/wire/messages';

import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import { read } from './read.ts';

/** The only read of an environment with the full view. It names one variable, and its result enters no cache. */
export async function readRevealed(environment: string, name: string): Promise<Variable> {
  const response = await read((options, call) =>
    api.environments.get({ namespace, name: environment, variables: [name], options: { ...options, view: View.FULL } }, call),
  );
  const variable = response.environment?.variables[0];
  if (variable?.value === undefined) throw new Error(`${environment} no longer has ${name}.`);
  return variable;
}
