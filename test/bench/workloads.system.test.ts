import { expect, test } from '@jest/globals';

import { environmentName, environmentsCount } from './payload.ts';
import { etcdRuns, ourRuns } from './workloads.ts';

test.each(ourRuns.filter(({ against }) => against !== null))('etcd has as many calls in flight as env-cli in $id', (run) => {
  expect(etcdRuns.find(({ id }) => id === run.against)?.inFlight).toBe(run.inFlight);
});

test('successive writes of the benchmark reach all environments, and never two adjacent ones', () => {
  const names = Array.from({ length: environmentsCount }, (_, n) => environmentName(0, n));
  const ranks = new Map(names.toSorted().map((name, rank) => [name, rank]));
  expect(ranks.size).toBe(environmentsCount);
  expect(names.slice(1).filter((name, n) => Math.abs(ranks.get(name)! - ranks.get(names[n]!)!) === 1)).toEqual([]);
});
