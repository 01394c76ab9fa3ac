import type { Client } from '@env-cli/client';
import { parseReason } from '@env-cli/editing';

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
    const { movedFrom, renamedFrom } = parseReason(change.reason);
    for (const { name, before, after } of (movedFrom ?? renamedFrom) ? change.variables : []) {
      if (!variables.includes(name) || before !== null || after?.origin !== undefined) continue;
      const place = { environment: movedFrom ?? environment, variable: renamedFrom ?? name };
      places.set(JSON.stringify(place), place);
    }
    if (++count === changesMax) break;
  }
  return [...places.values()];
}
