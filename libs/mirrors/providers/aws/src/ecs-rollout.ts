import type { Service, TaskDefinition } from '@aws-sdk/client-ecs';
import type { WorkloadRollout } from '@env-cli/provider-common';

import { plannedWaitMsOf } from './ecs-strategy.ts';

/**
 * Maximum time from the registration of a task definition to the deployment that the mirror starts with it, in milliseconds. Between them are two
 * calls. Each can wait for a minute after throttling, and then take 15 seconds. ECS sets both times, so the clock of the member does not matter.
 */
const deploymentDelayMsMax = 150_000;

/** Whether another program started the last deployment, with a definition that was already in use. Its tasks say nothing about the mirror's write. */
export function isRestarted({ deployments = [] }: Service, { registeredAt }: TaskDefinition): boolean {
  const createdAt = deployments.find(({ status }) => status === 'PRIMARY')?.createdAt;
  if (createdAt === undefined || registeredAt === undefined) return false;
  return createdAt.getTime() - registeredAt.getTime() > deploymentDelayMsMax;
}

export function rolloutOf({ deployments = [], desiredCount = 0, deploymentConfiguration }: Service): WorkloadRollout {
  const { rolloutState, runningCount = 0 } = deployments.find(({ status }) => status === 'PRIMARY') ?? {};
  const progress = `${runningCount} of ${desiredCount} tasks run`;
  if (rolloutState === 'FAILED') return { state: 'failed', progress: `${progress}, and ECS starts no more` };
  // ECS reports no state for services behind a Classic Load Balancer.
  const isComplete =
    rolloutState === undefined ? deployments.length === 1 && runningCount >= desiredCount : rolloutState === 'COMPLETED';
  return { state: isComplete ? 'healthy' : 'progressing', progress, plannedWaitMs: plannedWaitMsOf(deploymentConfiguration) };
}
