import { type Client, type CopyStatus, EnvCliError } from '@env-cli/client';
import type { Replication } from '@env-cli/delivering';

/** Reads the voters of a cluster, and the copies of its placements. */
export async function readReplication(client: Client, signal: AbortSignal): Promise<Replication> {
  const { members } = await client.cluster.members({ signal });
  const placements = await readPlacements(client, signal).catch((error: unknown) => {
    if (!(error instanceof EnvCliError)) throw error;
    // A problem of the federation must not stop deliveries.
    return null;
  });
  return { voters: members.filter(({ role }) => role !== 'learner').length, placements };
}

async function readPlacements(client: Client, signal: AbortSignal): Promise<Replication['placements']> {
  if ((await client.regions.list({ signal })).regions.length === 0) return [];
  const { placements } = await client.regions.status({ signal });
  return placements
    .filter(({ placement }) => placement.namespace === 'default')
    .map(({ placement, copies }) => ({
      prefix: placement.prefix,
      isSpread: placement.spread !== undefined,
      regions: copies
        .filter(({ region }) => region === placement.home || placement.copies.includes(region))
        .filter(({ slots }) => slots === undefined || slots.held > 0)
        .map((copy) => ({ name: copy.region, state: stateOf(copy) })),
    }));
}

function stateOf({ state, problem, slots }: CopyStatus): string {
  if (problem !== null) return 'stopped';
  return state !== 'unknown' && (slots?.pending ?? 0) > 0 ? 'filling' : state;
}
