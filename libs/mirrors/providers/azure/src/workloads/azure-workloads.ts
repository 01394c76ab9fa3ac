import { type TargetLimits, InvalidOption } from '@env-cli/outbox';
import {
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
  type WorkloadTarget,
  workloadTargetOf,
} from '@env-cli/provider-common';

import { type AzureIdentityOptions, identityOf } from '../identity.ts';
import { targetOptions } from '../target-options.ts';

/** The workloads of a mirror at Azure. */
export interface AzureWorkloads extends WorkloadTarget {
  /** Its subscription is the one of the workloads. */
  readonly identity: AzureIdentityOptions;
  readonly resourceGroup: string;
  /** The deployment slot of apps. Empty: production, or no apps. */
  readonly slot: string;
}

type Provider = 'azure-functions' | 'azure-container-instances';

/** Names of workloads ignore case, so that all names are in lower case. */
const fold = (name: string) => name.toLowerCase().replaceAll(/[/._]/g, '-');

/**
 * Creates a definition. `part` is the part of the workloads that the mirror writes, such as a slot. Mirrors to the same part of a resource group
 * overlap if their name templates are equal. Throws `TargetError` (`refused`) for invalid options.
 */
export function workloadDefinition(provider: Provider, values: Readonly<Record<string, string>>, part: string): TargetDefinition {
  const subscription = values['subscription_id'] ?? '';
  if (subscription === '') {
    const next = 'set it in the mirror or as cloud.providers.azure.subscription_id';
    throw new InvalidOption('subscription', `the subscription is unknown: ${next}`);
  }
  const resourceGroup = (values['resource_group'] ?? '').toLowerCase();
  const options = storedOptionsOf(provider, targetOptions[provider], { ...values, resource_group: resourceGroup });
  const { name_template: template } = optionValuesOf(provider, targetOptions[provider], options);
  const place = [subscription, resourceGroup, part, template!].map(encodeURIComponent);
  const definition: TargetDefinition = { provider, targetKey: [provider, ...place].join('/'), options, layout: 'blob' };
  azureWorkloadsOf(provider, definition);
  return definition;
}

/** Reads a definition. Throws `TargetError` (`refused`) if it is not valid. */
export function azureWorkloadsOf(
  provider: Provider,
  { options }: Pick<TargetDefinition, 'options'>,
): AzureWorkloads & { readonly values: Readonly<Record<string, string>> } {
  const values = optionValuesOf(provider, targetOptions[provider], options);
  return {
    ...workloadTargetOf(values, fold),
    identity: identityOf(values),
    resourceGroup: values['resource_group']!,
    slot: values['slot'] ?? '',
    values,
  };
}

/**
 * Rates of Azure Resource Manager for an identity and subscription (documentation "Understand how Azure Resource Manager throttles requests"): 25
 * reads and 10 writes in a second. App Service and Container Instances have lower limits, which are not published.
 */
export function workloadLimits({ identity, resourceGroup, slot }: AzureWorkloads): TargetLimits {
  return {
    // A write of a container group needs several seconds. A new leader waits this long.
    callMsMax: 30_000,
    callsPerSecond: 5,
    callsBurst: 50,
    quota: `azure-management/${identity.subscriptionId}`,
    platform: `${identity.subscriptionId}/${resourceGroup}/${slot}`,
    deliveriesMax: 8,
    perMember: false,
  };
}
