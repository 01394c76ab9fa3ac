import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { cloudAdapter, LazyStore, render, type TargetDefinition } from '@env-cli/provider-common';
import { GcpRuntimeConfigTargetSchema } from '@env-cli/wire';

import { sectionOf, withMemberProject } from '../adapter.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { runtimeConfigOptions } from '../target-options.ts';
import {
  runtimeConfigDefinition,
  runtimeConfigLimits,
  runtimeConfigRules,
  runtimeConfigTargetOf,
} from './runtime-config-target.ts';

/** The prefix of mirrors that name none. */
const defaultPrefix = 'env-cli-';

export const runtimeConfigAdapter = cloudAdapter({
  schema: GcpRuntimeConfigTargetSchema,
  options: runtimeConfigOptions,
  sectionOf,
  definitionOf: ({ values }, google) =>
    runtimeConfigDefinition({ ...withMemberProject(values, google), prefix: values['prefix'] || defaultPrefix }),
  open: (definition, context, { credentials }) => openRuntimeConfig(definition, context, credentials),
});

/** Opens the target of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openRuntimeConfig(
  definition: Pick<TargetDefinition, 'provider' | 'options'>,
  context: ProviderContext,
  settings: GoogleSettings,
): CloudProvider {
  const target = runtimeConfigTargetOf(definition);
  return new LazyStore(
    runtimeConfigLimits(target),
    (environment, variables) => render(target, runtimeConfigRules, environment, variables),
    async () => {
      const { RuntimeConfigStore } = await import('./runtime-config-store.ts');
      return new RuntimeConfigStore(target, context, settings);
    },
  );
}
