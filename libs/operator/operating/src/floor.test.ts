import { expect, test } from '@jest/globals';

import { floorRefusal } from './floor.ts';

test.each([
  [8, [8, 8, 8]],
  [8, [9, 8, 8]],
  [9, [9]],
  [8, []],
])('a cluster at level %i whose members support %j can roll', (level, supported) => {
  expect(floorRefusal({ level, supported }, 'say yes')).toBeNull();
});

test.each([
  [7, [7, 7, 7], /older than version 0\.8\.0.* together, say yes\..*only way back is that backup$/],
  [7, [8, 9, 7], /older than version 0\.8\.0/],
  [8, [8, 8, 4], /older than version 0\.8\.0/],
  [7, [8, 8, 8], /^the feature level is 7.* together, say yes\..*'env-cli cluster level --raise'$/],
])('a cluster at level %i whose members support %j cannot roll, and the refusal names the way', (level, supported, refusal) => {
  expect(floorRefusal({ level, supported }, 'say yes')).toMatch(refusal);
});
