import type { MirrorDefinition } from '@env-cli/mirroring';
import { type CloudProvider, type ProviderContext, TargetError } from '@env-cli/outbox';
import { LazyStore, render, type StoreCalls } from '@env-cli/provider-common';

import type { GoogleSettings } from './google-settings.ts';
import { type GoogleTarget, googleTargetOf, isGoogleStore } from './google-target.ts';
import { capabilitiesOf } from './stores.ts';
import type { GoogleStore } from './target-options.ts';

/** Opens the target of a mirror to Google Cloud. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openGoogleTarget(
  definition: Pick<MirrorDefinition, 'provider' | 'options' | 'layout'>,
  context: ProviderContext,
  settings: GoogleSettings,
): CloudProvider {
  const { provider } = definition;
  if (!isGoogleStore(provider)) throw new TargetError('refused', `${provider} is not a provider of Google Cloud`);
  const target = googleTargetOf(definition);
  const { limits, rules } = capabilitiesOf(provider, target);
  return new LazyStore(
    limits,
    (environment, variables) => render(target, rules, environment, variables),
    () => loadStore(provider, target, context, settings),
  );
}

/** Loads the SDK with the first call of a mirror: docs/decisions/0048-mirrors-to-google-cloud.md has its load time. */
async function loadStore(
  store: GoogleStore,
  target: GoogleTarget,
  context: ProviderContext,
  settings: GoogleSettings,
): Promise<StoreCalls> {
  if (store === 'gcp-parameter-manager') {
    const { ParameterCalls } = await import('./parameter-calls.ts');
    return new ParameterCalls(target, context, settings);
  }
  const { SecretCalls } = await import('./secret-calls.ts');
  return new SecretCalls(target, context, settings);
}
