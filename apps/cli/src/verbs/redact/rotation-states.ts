import type { Client } from '@env-cli/client';
import { stateIn, stateLabel } from '@env-cli/editing';

import type { Invocation } from '../../invocation.ts';
import { readForWarning } from '../../output/warnings.ts';

/** A page examines at most 5,000 environments. The hint must not delay the command in a very large namespace. */
const pagesMax = 20;

/** The state environments of the rotations that publish their password in one of these variables. */
export async function rotationStatesOf(
  invocation: Invocation,
  { environments }: Client,
  environment: string,
  variables: readonly string[],
): Promise<string[]> {
  const names: string[] = [];
  await readForWarning(invocation, 'whether a rotation has also stored these values', async (options) => {
    let pages = 0;
    for await (const { items } of environments.list({ ...options, selector: stateLabel, home: false }).pages()) {
      for (const each of items) {
        const state = stateIn(each);
        // A state of version 0.5.0 does not name its variables.
        const password = state?.variables?.[1];
        if (state?.environment === environment && (password === undefined || variables.includes(password))) names.push(each.name);
      }
      if (++pages === pagesMax) break;
    }
  });
  return names;
}
