import type { CloudProvider } from '@env-cli/outbox';
import { cloudAdapter, type TargetDefinition } from '@env-cli/provider-common';
import { AzureFunctionsTargetSchema } from '@env-cli/wire';

import { sectionOf, withMemberIdentity } from '../member-defaults.ts';
import { targetOptions } from '../target-options.ts';
import { functionsDefinition, functionsRules, functionsTargetOf } from './functions-target.ts';
import { type Opening, openWorkloads } from './open-workloads.ts';

export const functionsAdapter = cloudAdapter({
  schema: AzureFunctionsTargetSchema,
  options: targetOptions['azure-functions'],
  sectionOf,
  definitionOf: ({ values }, azure) => functionsDefinition(withMemberIdentity(values, azure)),
  open: (definition, context, { credentials }) => openFunctions(definition, { context, settings: credentials }),
});

/** Opens the apps of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openFunctions(definition: Pick<TargetDefinition, 'options'>, opening: Opening): CloudProvider {
  return openWorkloads(functionsTargetOf(definition), functionsRules, loadPlatform, opening);
}

async function loadPlatform() {
  return (await import('./functions-platform.ts')).FunctionsPlatform;
}
