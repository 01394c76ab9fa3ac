import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { LazyStore, type ProviderAdapter, render, type TargetDefinition } from '@env-cli/provider-common';

import { type GoogleProviderSettings, withMemberProject } from '../adapter.ts';
import type { GoogleSettings } from '../google-settings.ts';
import {
  runtimeConfigDefinition,
  runtimeConfigLimits,
  runtimeConfigRules,
  runtimeConfigTargetOf,
} from './runtime-config-target.ts';

/** The prefix of mirrors that name none. */
const defaultPrefix = 'env-cli-';

export const runtimeConfigAdapter: ProviderAdapter<GoogleProviderSettings> = {
  definitionOf: ({ values }, { google }) =>
    runtimeConfigDefinition({ ...withMemberProject(values, google), prefix: values['prefix'] || defaultPrefix }),
  open: (definition, context, { google }) => openRuntimeConfig(definition, context, google.credentials),
};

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
