import type { AzureSettings } from '../settings.ts';

const publicHost = 'management.azure.com';

/** The hosts of Azure Resource Manager outside the public cloud, by the host of their authority. */
const hosts: Readonly<Record<string, string>> = {
  'login.microsoftonline.us': 'management.usgovcloudapi.net',
  'login.chinacloudapi.cn': 'management.chinacloudapi.cn',
  'login.partner.microsoftonline.cn': 'management.chinacloudapi.cn',
};

/**
 * The host of Azure Resource Manager in the cloud whose tokens the member gets. It is always a host of Azure and no option of a mirror, because the
 * member sends its token there.
 */
export function managementHostOf({ env }: Pick<AzureSettings, 'env'>): string {
  const authority = env['AZURE_AUTHORITY_HOST'] ?? '';
  return URL.canParse(authority) ? (hosts[new URL(authority).hostname] ?? publicHost) : publicHost;
}
