import type { CloudProvider } from '@env-cli/outbox';
import type { ProviderAdapter, TargetDefinition } from '@env-cli/provider-common';

import { withMemberIdentity } from '../member-defaults.ts';
import type { AzureProviderSettings } from '../settings.ts';
import {
  containerInstancesDefinition,
  containerInstancesRules,
  containerInstancesTargetOf,
} from './container-instances-target.ts';
import { type Opening, openWorkloads } from './open-workloads.ts';

export const containerInstancesAdapter: ProviderAdapter<AzureProviderSettings> = {
  definitionOf: ({ values }, { azure }) => containerInstancesDefinition(withMemberIdentity(values, azure)),
  open: (definition, context, { azure }) => openContainerInstances(definition, { context, settings: azure.credentials }),
};

/** Opens the container groups of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openContainerInstances(definition: Pick<TargetDefinition, 'options'>, opening: Opening): CloudProvider {
  return openWorkloads(containerInstancesTargetOf(definition), containerInstancesRules, loadPlatform, opening);
}

async function loadPlatform() {
  return (await import('./container-instances-platform.ts')).ContainerInstancesPlatform;
}
