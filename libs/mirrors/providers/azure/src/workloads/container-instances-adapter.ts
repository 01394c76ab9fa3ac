import type { CloudProvider } from '@env-cli/outbox';
import { cloudAdapter, type TargetDefinition } from '@env-cli/provider-common';
import { AzureContainerInstancesTargetSchema } from '@env-cli/wire';

import { sectionOf, withMemberIdentity } from '../member-defaults.ts';
import { targetOptions } from '../target-options.ts';
import {
  containerInstancesDefinition,
  containerInstancesRules,
  containerInstancesTargetOf,
} from './container-instances-target.ts';
import { type Opening, openWorkloads } from './open-workloads.ts';

export const containerInstancesAdapter = cloudAdapter({
  schema: AzureContainerInstancesTargetSchema,
  options: targetOptions['azure-container-instances'],
  sectionOf,
  definitionOf: ({ values }, azure) => containerInstancesDefinition(withMemberIdentity(values, azure)),
  open: (definition, context, { credentials }) => openContainerInstances(definition, { context, settings: credentials }),
});

/** Opens the container groups of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openContainerInstances(definition: Pick<TargetDefinition, 'options'>, opening: Opening): CloudProvider {
  return openWorkloads(containerInstancesTargetOf(definition), containerInstancesRules, loadPlatform, opening);
}

async function loadPlatform() {
  return (await import('./container-instances-platform.ts')).ContainerInstancesPlatform;
}
