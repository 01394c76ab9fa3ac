import { moveHome } from '@env-cli/federation';

import type { Cluster } from '../cluster.ts';
import { type faults, later, type Target } from '../faults.ts';
import { request } from '../operators.ts';
import type { ProtectedWorld } from './protected-world.ts';
import { setQuota } from './quota.ts';

/** Faults that only the world with protections has. */
export const protectedFaults: typeof faults = {
  'move with abandon': (target) => abandon(target, target.home, target.other),
  // The requests of the first home are still open when it returns.
  'move and return': async (target) => {
    const { home, other } = target;
    const { stalled } = (target.world as ProtectedWorld).worker;
    stalled.add(home.name);
    if ((await abandon(target, home, other)) === 'done') await abandon(target, other, home);
    stalled.delete(home.name);
  },
  'quota at the home': (target) => {
    const { home } = target;
    if (home.isRunning) setQuota(home, 'reached');
    return later(target, () => home.isRunning && setQuota(home, 'free'));
  },
  'wrong clock at the home': (target) => {
    target.home.clockOffsetMs = target.random.pick([2, -2, 31 * 24]) * 3_600_000;
    return later(target, () => (target.home.clockOffsetMs = 0));
  },
};

/** Each run with protections has many of these, besides the faults that it draws. */
export const faultsOfRequests: readonly string[] = [
  ...Object.keys(protectedFaults),
  'planned move',
  'forced move',
  'restore',
  'leader change',
  'unreliable proposals',
];

function abandon({ world, scope }: Target, from: Cluster, to: Cluster): Promise<string> {
  return request(world, from, 'move with abandon', (operation) => moveHome(operation, { ...scope, abandons: true }, to.name));
}
