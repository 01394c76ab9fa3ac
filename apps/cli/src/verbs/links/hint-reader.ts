import type { Client, Environment } from '@env-cli/client';

/** A dependent has at most 32 sources. */
const readsMax = 64;

/** Reads environments for a hint after a write, each one once. The write is done, so a failed read only gives null. */
export function hintReader({ environments }: Client): (name: string) => Promise<Environment | null> {
  const known = new Map<string, Environment | null>();
  return async (name) => {
    if (!known.has(name) && known.size < readsMax)
      known.set(
        name,
        await environments.get(name).then(
          ({ environment }) => environment,
          () => null,
        ),
      );
    return known.get(name) ?? null;
  };
}
