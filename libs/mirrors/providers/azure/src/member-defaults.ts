import type { AzureProviderSettings } from './settings.ts';

type AzureSection = AzureProviderSettings['azure'];

/** Adds the tenant and the subscription of the member to the options of a target that names none. */
export function withMemberIdentity(values: Readonly<Record<string, string>>, azure: AzureSection): Record<string, string> {
  return {
    ...values,
    tenant_id: values['tenant_id'] || azure.tenantId,
    subscription_id: values['subscription_id'] || azure.subscriptionId,
  };
}
