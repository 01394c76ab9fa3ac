import type { TakenChange } from '@env-cli/environments';
import { placedAt, storedOrigin } from '@env-cli/regions';

import { namespace } from './commands.ts';
import { damageBound } from './invariants.ts';
import type { World } from './world.ts';
import { liveIn } from './write-record.ts';

/** Deletes or empties a copied environment, or adds one, as a bug could. The position of the copy stays. */
export function damage(world: World, region: string, name: string, kind: 'deleted' | 'whole'): void {
  const cluster = world.cluster(region);
  const { placement, holding: copy } = placedAt(cluster.federation!, namespace, name)!;
  if (copy.kind !== 'copy') return;
  const { id } = placement;
  const live = liveIn(cluster, name);
  const origin = (live && storedOrigin(live.properties)) ?? {
    region: copy.source,
    revision: copy.position,
    regionName: region,
    timeMs: 0,
  };
  const none = new Uint8Array(0);
  const content = { reason: none, labels: [], description: none, variables: [], removed: [] };
  const change: TakenChange = { placement: id, name, kind, origin, replaces: null, version: 1, principal: 'damage', ...content };
  world.record.damaged.add(cluster);
  // Only a fill can replace a state.
  cluster.commit({ kind: 'change-regions', event: { kind: 'repair', id, range: { after: '', upTo: damageBound } } });
  const placements = [{ id, token: cluster.federation!.version }];
  cluster.commit({ kind: 'take-changes', placements, token: copy.token, reaches: { name: null }, rows: 2, changes: [change] });
}
