import type { Client } from '@env-cli/client';
import { type RotationState, stateIn, stateLabel } from '@env-cli/rotation';

import type { Invocation } from '../invocation.ts';
import { printWarnings, readForWarning } from '../output/warnings.ts';

/** A page examines at most 5,000 environments. The search must not delay a command in a very large namespace. */
const pagesMax = 20;

interface ListedRotation {
  /** The environment with the state. */
  readonly name: string;
  readonly state: RotationState;
}

/** The rotations whose states the caller can read. After a failure or at its limit, it prints that it could not check `question`. */
export async function listRotations(
  invocation: Invocation,
  { environments }: Client,
  question: string,
): Promise<ListedRotation[]> {
  const rotations: ListedRotation[] = [];
  await readForWarning(invocation, question, async (options) => {
    let pages = 0;
    // The list of a namespace omits the prefixes of which this region has no copy.
    const prefixes = new Set(['']);
    for (const prefix of prefixes)
      for await (const { items, absentPrefixes = [] } of environments
        .list({ ...options, prefix, selector: stateLabel })
        .pages()) {
        if (++pages >= pagesMax + prefixes.size)
          return await printWarnings(invocation.io, [`Could not check ${question}: the namespace is too large.`]);
        for (const each of absentPrefixes) prefixes.add(each);
        for (const each of items) {
          const state = stateIn(each);
          if (state) rotations.push({ name: each.name, state });
        }
      }
  });
  return rotations;
}
