import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import {
  LazyStore,
  type PlatformWorkload,
  renderWorkloads,
  type WorkloadPlatform,
  type WorkloadRules,
  WorkloadStore,
} from '@env-cli/provider-common';

import type { AzureSettings } from '../settings.ts';
import { type AzureWorkloads, workloadLimits } from './azure-workloads.ts';
import type { ManagementClient } from './management-client.ts';

/** What a member gives to a mirror. */
export interface Opening {
  readonly context: ProviderContext;
  readonly settings: AzureSettings;
  /** Defaults to the clock of the machine. */
  readonly nowMs?: () => number;
}

type PlatformClass<Target, Workload extends PlatformWorkload> = new (
  target: Target,
  client: ManagementClient,
  context: ProviderContext,
  nowMs: () => number,
) => WorkloadPlatform<Workload>;

/**
 * Opens the workloads of a mirror. `load` imports their platform with the first call, as the packages of Azure need up to a second and 40 MB.
 */
export function openWorkloads<Target extends AzureWorkloads, Workload extends PlatformWorkload>(
  target: Target,
  rules: WorkloadRules,
  load: () => Promise<PlatformClass<Target, Workload>>,
  { context, settings, nowMs = () => Date.now() }: Opening,
): CloudProvider {
  return new LazyStore(
    workloadLimits(target),
    (environment, variables) => renderWorkloads(target, rules, context.hash, environment, variables),
    async () => {
      const [{ ManagementClient: Client }, Platform] = await Promise.all([import('./management-client.ts'), load()]);
      const client = new Client(target.identity, target.resourceGroup, settings);
      return new WorkloadStore(target, context, new Platform(target, client, context, nowMs), nowMs);
    },
  );
}
