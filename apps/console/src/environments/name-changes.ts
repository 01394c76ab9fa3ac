/** What the rename of a variable and the move of an environment both read. */
import { type Use, UseState } from '@env-cli/wire/messages';

import { api } from '../api/clients.ts';
import { allPages } from '../api/queries.ts';
import { read } from '../api/read.ts';
import { namespace } from '../base/place.ts';
import { counted } from '../base/wording.ts';

/** A write has at most 500 conditions, and each environment needs one. */
const dependentsMax = 400;

export const frozenError = (name: string): Error =>
  new Error(`${name} is frozen. Its tab Checks names the cause, which you must remove first.`);

/** The uses of a variable, or of all. Throws unless one write can change all of them now. */
export async function readAllUses(name: string, variable: string, home: string): Promise<readonly Use[]> {
  const uses: Use[] = [];
  await allPages(async (pageToken) => {
    const request = { namespace, name, variable, pageToken, pageSize: dependentsMax };
    const page = await read((options, call) => api.environments.uses({ ...request, options }, call), home);
    if (page.hidden > 0)
      throw new Error(`${name} has ${counted(page.hidden, 'dependent')} that you cannot see. Ask a maintainer of all of them.`);
    if (uses.push(...page.uses) > dependentsMax)
      throw new Error(`${name} has more than ${dependentsMax} dependents, which do not fit into one write.`);
    return page;
  });
  for (const { environment, state } of uses) {
    if (state === UseState.FROZEN) throw frozenError(environment);
    if (state === UseState.PENDING)
      throw new Error(`The last change of ${name} has not reached all dependents. Try again in a moment.`);
  }
  return uses;
}
