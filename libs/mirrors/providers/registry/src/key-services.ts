import { awsKms } from '@env-cli/provider-aws';
import { azureKeyVaultKey } from '@env-cli/provider-azure';
import type { KeyService, KeyServiceProvider } from '@env-cli/provider-common';
import { gcpKms } from '@env-cli/provider-google';
import { vaultTransit } from '@env-cli/provider-hashicorp';

import type { ProviderSettings } from './target-adapters.ts';

/** The key services that can hold the master key, by the first part of the name of a holder. */
const keyServices: Readonly<Record<string, KeyServiceProvider<ProviderSettings>>> = {
  aws: awsKms,
  azure: azureKeyVaultKey,
  gcp: gcpKms,
  vault: vaultTransit,
};

/** Why a name such as `aws:ARN` names no key service. Null if it does. */
export function keyServiceProblem(name: string): string | null {
  const { provider, key } = partsOf(name);
  if (provider?.pattern.test(key) === true) return null;
  const forms = provider === undefined ? Object.values(keyServices).map(({ form }) => form) : [provider.form];
  return `must have the form ${forms.join(' or ')}`;
}

/** Loads the SDK of a key service and connects to the key. The name must be valid. */
export async function openKeyService(name: string, settings: ProviderSettings): Promise<KeyService> {
  const { provider, key } = partsOf(name);
  return (await provider!.load())(key, settings);
}

function partsOf(name: string): { readonly provider: KeyServiceProvider<ProviderSettings> | undefined; readonly key: string } {
  const kind = name.slice(0, Math.max(0, name.indexOf(':')));
  return { provider: Object.hasOwn(keyServices, kind) ? keyServices[kind] : undefined, key: name.slice(kind.length + 1) };
}
