import type { Client } from '@env-cli/client';
import { parseReason } from '@env-cli/editing';

interface VariablePlace {
  readonly environment: string;
  readonly variable: string;
}

/** The search only gives advice, so it ends in a long history. */
const changesMax = 5_000;
const pageSize = 1_000;

/** The names that variables had before each `rename` or `move`, according to the reasons in the history. */
export async function earlierPlacesOf(
  { environments }: Client,
  environment: string,
  variables: readonly string[],
): Promise<VariablePlace[]> {
  const keyOf = (place: VariablePlace): string => `${place.environment} ${place.variable}`;
  const places = new Map(variables.map((variable) => [keyOf({ environment, variable }), { environment, variable }]));
  const searched = new Set([environment]);
  let count = 0;
  // The loop also visits the environments that it adds. A history begins with its newest change, so it finds a chain of renames.
  for (const holder of searched)
    try {
      for await (const change of environments.history(holder, { pageSize })) {
        const { movedFrom, renamedFrom } = parseReason(change.reason);
        for (const { name, before, after } of (movedFrom ?? renamedFrom) ? change.variables : []) {
          if (!places.has(keyOf({ environment: holder, variable: name })) || before !== null || after?.origin !== undefined)
            continue;
          const place = { environment: movedFrom ?? holder, variable: renamedFrom ?? name };
          places.set(keyOf(place), place);
          searched.add(place.environment);
        }
        if (++count >= changesMax) break;
      }
    } catch (error) {
      // The caller may have no right for an earlier name.
      if (holder === environment) throw error;
    }
  return [...places.values()].slice(new Set(variables).size);
}
