import type { Client } from '@env-cli/client';
import { stateIn, stateLabel } from '@env-cli/editing';

/** A page examines at most 5,000 environments. The hint must not delay the command in a very large namespace. */
const pagesMax = 20;

/** The state environments of the rotations that publish their password in one of these variables. Empty after a failed read. */
export async function rotationStatesOf(
  { environments }: Client,
  environment: string,
  variables: readonly string[],
): Promise<string[]> {
  const names: string[] = [];
  try {
    let pages = 0;
    for await (const { items } of environments.list({ selector: stateLabel, home: false }).pages()) {
      for (const each of items) {
        const state = stateIn(each);
        // A state of version 0.5.0 does not name its variables.
        const password = state?.variables?.[1];
        if (state?.environment === environment && (password === undefined || variables.includes(password))) names.push(each.name);
      }
      if (++pages === pagesMax) break;
    }
    return names;
  } catch {
    return [];
  }
}
