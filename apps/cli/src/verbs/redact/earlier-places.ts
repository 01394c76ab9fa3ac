import type { Client } from '@env-cli/client';

interface VariablePlace {
  readonly environment: string;
  readonly variable: string;
}

/** The search only gives advice, so it ends in a long history. */
const changesMax = 5_000;
const pageSize = 1_000;

/** The names that variables had before `rename` or `move`, according to the reasons in the history. */
export async function earlierPlacesOf(
  { environments }: Client,
  environment: string,
  variables: readonly string[],
): Promise<VariablePlace[]> {
  const places = new Map<string, VariablePlace>();
  let count = 0;
  for await (const change of environments.history(environment, { pageSize })) {
    // The reason of a request starts with its number and its approvers.
    const [, action, from] = /^(?:request \d+.*?: )?(renamed|moved) from ([\w./-]+)/.exec(change.reason) ?? [];
    for (const { name, before, after } of from === undefined ? [] : change.variables) {
      if (!variables.includes(name) || before !== null || after?.origin !== undefined) continue;
      const place = action === 'moved' ? { environment: from!, variable: name } : { environment, variable: from! };
      places.set(JSON.stringify(place), place);
    }
    if (++count === changesMax) break;
  }
  return [...places.values()];
}
