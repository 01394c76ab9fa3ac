import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import {
  InvalidTarget,
  LazyStore,
  type ProviderAdapter,
  renderWorkloads,
  type StoreCalls,
  type TargetDefinition,
  WorkloadStore,
} from '@env-cli/provider-common';

import { type GoogleProviderSettings, withMemberProject } from '../adapter.ts';
import type { GoogleSettings } from '../google-settings.ts';
import type { GoogleWorkloads } from '../target-options.ts';
import { workloadDefinition, workloadsOf } from './google-workloads.ts';
import { limitsOf, rulesOf } from './workload-limits.ts';

export const cloudRunAdapter = adapterOf('gcp-cloud-run');
export const functionsAdapter = adapterOf('gcp-functions');

function adapterOf(provider: GoogleWorkloads): ProviderAdapter<GoogleProviderSettings> {
  return {
    definitionOf({ values }, { google }) {
      if (!values['location'])
        throw new InvalidTarget('location', 'is missing: name the region of the workloads, such as europe-west1');
      return workloadDefinition(provider, withMemberProject(values, google));
    },
    open: (definition, context, { google }) => openWorkloads(definition, context, google.credentials),
  };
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
