interface RegionCopy {
  readonly name: string;
  readonly state: string;
}

/** Where a cluster keeps its environments. It has no revisions, so that writes change no status of other objects. */
export interface Replication {
  readonly voters: number;
  /** Null if the federation did not respond. */
  readonly placements:
    readonly { readonly prefix: string; readonly isSpread: boolean; readonly regions: readonly RegionCopy[] }[] | null;
}

export interface ReplicationStatus {
  readonly state: 'Local' | 'Replicated' | 'Spread' | 'Degraded' | 'Unknown';
  readonly voters: number;
  readonly regions: readonly RegionCopy[];
}

const completeStates = new Set(['home', 'copy', 'shared']);

export function replicationStatusOf({ voters, placements }: Replication, environment: string): ReplicationStatus {
  if (placements === null) return { state: 'Unknown', voters, regions: [] };
  const { regions = [], isSpread = false } = placements.find(({ prefix }) => environment.startsWith(prefix)) ?? {};
  const hasWriter = regions.length === 0 || regions.some(({ state }) => state !== 'copy');
  if (!hasWriter || regions.some(({ state }) => !completeStates.has(state))) return { state: 'Degraded', voters, regions };
  if (isSpread) return { state: 'Spread', voters, regions };
  return { state: regions.length > 1 ? 'Replicated' : 'Local', voters, regions };
}
