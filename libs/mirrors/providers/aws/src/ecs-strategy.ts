import type { DeploymentConfiguration } from '@aws-sdk/client-ecs';

/** The time in which a healthy deployment waits by its strategy, in milliseconds. Missing fields have the defaults of ECS. */
export function plannedWaitMsOf(configuration: DeploymentConfiguration = {}): number {
  const { strategy = 'ROLLING', bakeTimeInMinutes = strategy === 'ROLLING' ? 0 : 15 } = configuration;
  return (shiftMinutesOf(configuration) + bakeTimeInMinutes) * 60_000;
}

/** The time until the new tasks have all traffic. */
function shiftMinutesOf({ strategy, canaryConfiguration, linearConfiguration = {} }: DeploymentConfiguration): number {
  if (strategy === 'CANARY') return canaryConfiguration?.canaryBakeTimeInMinutes ?? 10;
  if (strategy !== 'LINEAR') return 0;
  const { stepPercent, stepBakeTimeInMinutes = 6 } = linearConfiguration;
  // ECS does not wait after the last step.
  return (Math.ceil(100 / (stepPercent || 10)) - 1) * stepBakeTimeInMinutes;
}
