import type { Client, CloudPlace, CloudSyncItem, DeliveryFilter } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import type { Invocation } from '../../invocation.ts';
import { readForWarning } from '../../output/warnings.ts';

/** The environments whose newest changes have not reached the store, by the name of the mirror. */
export type Undelivered = ReadonlyMap<string, ReadonlySet<string>>;

/** `unsynced` is missing, because drift is what an import is meant to take. */
const states: readonly DeliveryFilter[] = ['pending', 'blocked-by-policy', 'source-error', 'target-error', 'internal-error'];

/** Call it before the import, whose own write is a pending delivery too. */
export async function readUndelivered(
  invocation: Invocation,
  client: Client,
  places: readonly CloudPlace[],
): Promise<Undelivered> {
  const undelivered = new Map<string, Set<string>>();
  const names = places.flatMap((place) => ('mirror' in place ? place.mirror : []));
  if (names.length === 0) return undelivered;
  await readForWarning(invocation, 'whether the import undoes undelivered changes', async (options) => {
    for (const { name, selector, pendingCount, failedCount } of (await client.mirrors.list(options)).mirrors) {
      // The members skip undelivered values for a mirror that selects by the label of `cloud adopt`.
      const skipsThem = selector.split(/[,=! ]/).includes(`mirror/${name}`);
      if (!names.includes(name) || skipsThem || pendingCount + failedCount === 0) continue;
      const environments = new Set<string>();
      undelivered.set(name, environments);
      for await (const { environment } of client.mirrors.status(name, { ...options, states })) environments.add(environment);
    }
  });
  return undelivered;
}

/** Warns if an import, or its preview, can bring back values that the cluster has replaced or removed. */
export function undeliveredWarnings(
  undelivered: Undelivered,
  { place, environment, variables, outcome }: Pick<CloudSyncItem, 'place' | 'environment' | 'variables' | 'outcome'>,
): string[] {
  if (place === null || !('mirror' in place) || !undelivered.get(place.mirror)?.has(environment)) return [];
  if (!variables.some(({ difference }) => difference === 'changed' || difference === 'only-in-store')) return [];
  const name = shellWord(environment);
  return [
    outcome === 'imported'
      ? `Warning: the mirror ${place.mirror} had not delivered all changes of ${environment}, so the import may have undone them. Check 'env-cli history ${name}'.`
      : `Warning: the mirror ${place.mirror} has not delivered all changes of ${environment}, so an import can undo them. First check 'env-cli history ${name}'.`,
  ];
}
