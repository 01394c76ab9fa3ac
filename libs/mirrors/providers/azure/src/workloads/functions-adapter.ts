import type { CloudProvider } from '@env-cli/outbox';
import type { ProviderAdapter, TargetDefinition } from '@env-cli/provider-common';

import { withMemberIdentity } from '../member-defaults.ts';
import type { AzureProviderSettings } from '../settings.ts';
import { functionsDefinition, functionsRules, functionsTargetOf } from './functions-target.ts';
import { type Opening, openWorkloads } from './open-workloads.ts';

export const functionsAdapter: ProviderAdapter<AzureProviderSettings> = {
  definitionOf: ({ values }, { azure }) => functionsDefinition(withMemberIdentity(values, azure)),
  open: (definition, context, { azure }) => openFunctions(definition, { context, settings: azure.credentials }),
};

/** Opens the apps of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openFunctions(definition: Pick<TargetDefinition, 'options'>, opening: Opening): CloudProvider {
  return openWorkloads(functionsTargetOf(definition), functionsRules, loadPlatform, opening);
}

async function loadPlatform() {
  return (await import('./functions-platform.ts')).FunctionsPlatform;
}
