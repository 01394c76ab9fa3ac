import type { MirrorDefinition } from '@env-cli/mirroring';
import { type CloudProvider, type ProviderContext, TargetError } from '@env-cli/outbox';
import { LazyStore, render, type StoreCalls } from '@env-cli/provider-common';

import { type AwsTarget, awsTargetOf, isAwsStore } from './aws-target.ts';
import type { AwsSettings } from './credentials.ts';
import { capabilitiesOf } from './stores.ts';
import type { AwsStore } from './target-options.ts';

/** Opens the target of a mirror to AWS. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openAwsTarget(
  definition: Pick<MirrorDefinition, 'provider' | 'options' | 'layout'>,
  context: ProviderContext,
  settings: AwsSettings,
): CloudProvider {
  const { provider } = definition;
  if (!isAwsStore(provider)) throw new TargetError('refused', `${provider} is not an AWS provider`);
  const target = awsTargetOf(definition);
  const { limits, rules } = capabilitiesOf(provider, target);
  return new LazyStore(
    limits,
    (environment, variables) => render(target, rules, environment, variables),
    () => loadStore(provider, target, context, settings),
  );
}

/** Loads the SDK with the first call of a mirror, because it needs almost a second and 40 MB. */
async function loadStore(
  store: AwsStore,
  target: AwsTarget,
  context: ProviderContext,
  settings: AwsSettings,
): Promise<StoreCalls> {
  const { clientsOf } = await import('./clients.ts');
  const clients = clientsOf(target, context.owner.mirror, settings);
  if (store === 'aws-ssm') return new (await import('./ssm-calls.ts')).SsmCalls(target, context, clients);
  return new (await import('./secrets-calls.ts')).SecretsCalls(target, context, clients);
}
