import type { Client } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { listRotations } from '../../writing/listed-rotations.ts';

/** The state environments of the rotations that publish their password in one of these variables. */
export async function rotationStatesOf(
  invocation: Invocation,
  client: Client,
  environment: string,
  variables: readonly string[],
): Promise<string[]> {
  const rotations = await listRotations(invocation, client, 'whether a rotation has also stored these values');
  return rotations.flatMap(({ name, state }) => {
    // An old state does not name its variables.
    const password = state.variables?.[1];
    return state.environment === environment && (password === undefined || variables.includes(password)) ? name : [];
  });
}
