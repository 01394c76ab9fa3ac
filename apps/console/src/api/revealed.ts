import { type Variable, View } from '@env-cli/wire/messages';

import { namespace } from '../base/place.ts';
import { api } from './clients.ts';
import { problemOf } from './problem.ts';
import { read } from './read.ts';

/** A revision of an environment. `home` is the other region that it belongs to, or empty. */
export interface PastState {
  readonly home: string;
  readonly revision: bigint;
}

/** Reads with the full view, which is audited. No names stand for all variables. The result must enter no cache. */
export async function readAllRevealed(environment: string, names: readonly string[], past?: PastState): Promise<Variable[]> {
  const view = { view: View.FULL, revision: past?.revision ?? 0n };
  try {
    const response = await read(
      (options, call) =>
        api.environments.get({ namespace, name: environment, variables: [...names], options: { ...options, ...view } }, call),
      past?.home,
    );
    return response.environment?.variables ?? [];
  } catch (cause) {
    if (problemOf(cause).reason !== 'COMPACTED') throw cause;
    throw new Error('That value was compacted or redacted, and can no longer be read.', { cause });
  }
}

export async function readRevealed(environment: string, name: string, past?: PastState): Promise<Variable> {
  const [variable] = await readAllRevealed(environment, [name], past);
  if (variable?.value === undefined) throw new Error(`${environment} no longer has ${name}.`);
  return variable;
}
