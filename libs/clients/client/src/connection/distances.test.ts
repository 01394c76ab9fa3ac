import { expect, test } from '@jest/globals';

import { Distances } from './distances.ts';

function measured(unhealthy: string = ''): Distances {
  const distances = new Distances();
  const all = Object.entries({ far: 200, next: 80, local: 1, zone: 3 });
  distances.record(
    all.map(([address, roundTripMs]) => ({ address, roundTripMs, isHealthy: !unhealthy.includes(address) })),
    0,
  );
  return distances;
}

test.each([
  ['leaves a far leader', '', 'far', 'far', 'local'],
  ['prefers a near leader', '', 'local', 'zone', 'zone'],
  ['stays with an equally near member', '', 'zone', 'far', 'zone'],
  ['leaves a region that is cut off for the next one', 'local zone', 'local', null, 'next'],
  ['stays if no member has a leader', 'local zone next far', 'zone', null, 'zone'],
  ['stays with a member that was checked during an election', 'local zone', 'local', 'far', 'local'],
])('a client of a stretched cluster %s', (_rule, unhealthy, current, leader, chosen) => {
  expect(measured(unhealthy).choose({ current, leader })).toBe(chosen);
});

test('a client continues at the next member by distance after a failure', () => {
  const distances = measured();
  distances.failed('local', 0);
  expect(distances.addresses).toEqual(['zone', 'next', 'far']);
});

test('a client measures a stable cluster once a minute, and a second after a failure', () => {
  const distances = measured();
  for (let count = 0; count < 10; count++) distances.record([], 0);
  expect([59_999, 60_000].map((nowMs) => distances.isDue(nowMs))).toEqual([false, true]);
  distances.failed('local', 5_000);
  expect([5_999, 6_000].map((nowMs) => distances.isDue(nowMs))).toEqual([false, true]);
});
