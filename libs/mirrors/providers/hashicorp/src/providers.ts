import type { MirrorProvider } from '@env-cli/provider-common';

import { consulValueBytesMax, nomadItemsBytesMax } from './limits.ts';
import { consulOptions, nomadOptions } from './target-options.ts';

/** Keys of the key-value store of Consul. */
export const consulKv = {
  name: 'consul-kv',
  flag: '--consul',
  text: 'write keys to the key-value store of Consul',
  site: { vendor: 'HashiCorp', service: 'Consul', account: ['server'], region: 'datacenter' },
  options: consulOptions,
  store: {
    features: ['compare-and-set', 'secrets'],
    valueBytesMax: consulValueBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: true,
    regionNames: null,
  },
  describe: ({ provider, server, datacenter, prefix, layout }) =>
    `${provider}:${[server, datacenter].filter((part) => part !== '').join('/')}:${prefix} (${layout})`,
  load: async () => (await import('./adapter.ts')).consulAdapter,
} as const satisfies MirrorProvider;

/** Variables of Nomad. */
export const nomadVariables = {
  name: 'nomad-variables',
  flag: '--nomad',
  text: 'write variables to Nomad, one for each environment',
  site: { vendor: 'HashiCorp', service: 'Nomad', account: ['server'], region: 'region' },
  options: nomadOptions,
  store: {
    features: ['compare-and-set', 'secrets'],
    valueBytesMax: null,
    totalBytesMax: nomadItemsBytesMax,
    stampEffect:
      'Nomad has no tags, so each variable gets the item ENV_CLI_MIRROR. Jobs whose templates read all items can restart.',
    acceptsEmptyValues: true,
    regionNames: null,
  },
  describe: ({ provider, server, nomadNamespace, prefix }) =>
    `${provider}:${server === '' ? '' : `${server}/`}${nomadNamespace}:${prefix}`,
  load: async () => (await import('./adapter.ts')).nomadAdapter,
} as const satisfies MirrorProvider;
