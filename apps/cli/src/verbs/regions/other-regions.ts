import type { Client } from '@env-cli/client';

/** The other regions of the federation, which have access rules of their own. Empty for a single cluster. */
export async function otherRegionsOf(client: Client): Promise<readonly string[]> {
  const { region, regions } = await client.regions.list();
  return regions.map(({ name }) => name).filter((name) => name !== region);
}
