import type { DeploymentConfiguration } from '@aws-sdk/client-ecs';
import { expect, test } from '@jest/globals';

import { plannedWaitMsOf } from './ecs-strategy.ts';

test.each<[DeploymentConfiguration, number]>([
  [{}, 0],
  [{ strategy: 'ROLLING', canaryConfiguration: { canaryBakeTimeInMinutes: 30 } }, 0],
  [{ strategy: 'BLUE_GREEN', bakeTimeInMinutes: 20 }, 20],
  [{ strategy: 'CANARY' }, 25],
  [{ strategy: 'CANARY', bakeTimeInMinutes: 0, canaryConfiguration: { canaryBakeTimeInMinutes: 30 } }, 30],
  [{ strategy: 'LINEAR', bakeTimeInMinutes: 0 }, 54],
  [{ strategy: 'LINEAR', bakeTimeInMinutes: 1, linearConfiguration: { stepPercent: 30, stepBakeTimeInMinutes: 2 } }, 7],
])('a deployment with %j waits %d minutes on purpose', (configuration, minutes) => {
  expect(plannedWaitMsOf(configuration)).toBe(minutes * 60_000);
});
