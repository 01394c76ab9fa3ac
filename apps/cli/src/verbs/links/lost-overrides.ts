import type { Client } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { hintReader } from './hint-reader.ts';

/** Names the variables in which a base wins over its own descendant, because a later parent brings it in again. */
export async function warnOfLostOverrides(
  { io }: Invocation,
  client: Client,
  name: string,
  parents: readonly string[],
): Promise<void> {
  if (parents.length < 2) return;
  const read = hintReader(client);
  const ancestorsOf = async (start: string): Promise<ReadonlySet<string>> => {
    const ancestors = new Set((await read(start))?.links?.parents);
    for (const each of ancestors) for (const parent of (await read(each))?.links?.parents ?? []) ancestors.add(parent);
    return ancestors;
  };
  const variables = (await read(name))?.variables ?? [];
  for (const loser of await ancestorsOf(name)) {
    const overrides = new Set(
      (await read(loser))?.variables.filter(({ origin }) => origin === undefined).map((each) => each.name),
    );
    for (const base of await ancestorsOf(loser)) {
      const lost = variables.filter((each) => each.origin === base && overrides.has(each.name)).map((each) => each.name);
      if (lost.length === 0) continue;
      await printMessage(
        io,
        `Warning: ${name} gets ${lost.join(', ')} from ${base}, and not the overrides of ${loser}. ` +
          `A later parent also wins with the values that it inherits. Let only the first parent bring in ${base}, or set own values.`,
      );
    }
  }
}
