import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import {
  cloudAdapter,
  InvalidTarget,
  LazyStore,
  renderWorkloads,
  type StoreCalls,
  type TargetDefinition,
  WorkloadStore,
} from '@env-cli/provider-common';
import { GcpCloudRunTargetSchema, GcpFunctionsTargetSchema } from '@env-cli/wire';

import { sectionOf, withMemberProject } from '../adapter.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { type GoogleWorkloads, workloadTargetOptions } from '../target-options.ts';
import { workloadDefinition, workloadsOf } from './google-workloads.ts';
import { limitsOf, rulesOf } from './workload-limits.ts';

export const cloudRunAdapter = cloudAdapter({
  schema: GcpCloudRunTargetSchema,
  options: workloadTargetOptions['gcp-cloud-run'],
  sectionOf,
  checkMessage: checkLocation,
  definitionOf: ({ values }, google) => workloadDefinition('gcp-cloud-run', withMemberProject(values, google)),
  open: (definition, context, { credentials }) => openWorkloads(definition, context, credentials),
});

export const functionsAdapter = cloudAdapter({
  schema: GcpFunctionsTargetSchema,
  options: workloadTargetOptions['gcp-functions'],
  sectionOf,
  checkMessage: checkLocation,
  definitionOf: ({ values }, google) => workloadDefinition('gcp-functions', withMemberProject(values, google)),
  open: (definition, context, { credentials }) => openWorkloads(definition, context, credentials),
});

function checkLocation({ location }: { readonly location: string }): void {
  if (location === '') throw new InvalidTarget('location', 'is missing: name the region of the workloads, such as europe-west1');
}

/** Opens the target of a mirror to workloads. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openWorkloads(
  definition: Pick<TargetDefinition, 'provider' | 'options'>,
  context: ProviderContext,
  settings: GoogleSettings,
  nowMs?: () => number,
): CloudProvider {
  const target = workloadsOf(definition);
  const provider = definition.provider as GoogleWorkloads;
  const rules = rulesOf(provider);
  const load = async (): Promise<StoreCalls> => {
    if (provider === 'gcp-functions') {
      const { CloudFunctions } = await import('./cloud-functions.ts');
      return new WorkloadStore(target, context, new CloudFunctions(target, settings), nowMs);
    }
    const { CloudRun } = await import('./cloud-run.ts');
    return new WorkloadStore(target, context, new CloudRun(target, settings), nowMs);
  };
  return new LazyStore(
    limitsOf(provider, target),
    (environment, variables) => renderWorkloads(target, rules, context.hash, environment, variables),
    load,
  );
}
