import { type Client, EnvCliError } from '@env-cli/client';

/** The other regions of the federation, which have access rules of their own. Empty for a single cluster. */
export async function otherRegionsOf(client: Client): Promise<readonly string[]> {
  try {
    const { region, regions } = await client.regions.list();
    return regions.map(({ name }) => name).filter((name) => name !== region);
  } catch (error) {
    // Earlier versions have no regions.
    if (error instanceof EnvCliError && error.code === 'UNIMPLEMENTED') return [];
    throw error;
  }
}
