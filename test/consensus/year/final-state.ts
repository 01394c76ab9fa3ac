import { isDeepStrictEqual } from 'node:util';

import type { Client, Live } from '@env-cli/client';

import { environments } from './load.ts';

/** Compares the keys of Consul, and live environments of the first name, with the cluster. Returns a line for each difference. */
export async function differencesOf(
  client: Client,
  target: ReadonlyMap<string, string>,
  followers: readonly Live<object>[],
): Promise<string[]> {
  const differences: string[] = [];
  const compare = (what: string, found: unknown, wanted: unknown): void => {
    if (!isDeepStrictEqual(found, wanted)) differences.push(`${what} differs from the cluster`);
  };
  for (const name of environments) {
    const { variables } = (await client.environments.get(name, { view: 'full' })).environment;
    const values = Object.fromEntries(variables.map((variable) => [variable.name, variable.value]));
    compare(`blobs/${name}`, JSON.parse(target.get(`blobs/${name}`) ?? '{}'), values);
    for (const [key, value] of Object.entries(values)) compare(`keys/${name}/${key}`, target.get(`keys/${name}/${key}`), value);
    if (name === environments[0]) for (const live of followers) compare('a live environment', { ...live.current }, values);
  }
  return differences;
}
