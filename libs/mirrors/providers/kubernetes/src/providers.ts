import type { MirrorProvider } from '@env-cli/provider-common';

import { valueBytesMax } from './limits.ts';
import { kubernetesOptions } from './target-options.ts';

/** Secrets and ConfigMaps of Kubernetes. */
export const kubernetes = {
  name: 'kubernetes',
  flag: '--kubernetes',
  text: 'write a Secret or ConfigMap to Kubernetes for each environment',
  site: { vendor: 'Kubernetes', service: 'Namespace', account: ['context'], region: 'kubernetesNamespace' },
  options: kubernetesOptions,
  store: {
    features: ['compare-and-set', 'secrets'],
    valueBytesMax: null,
    totalBytesMax: valueBytesMax,
    acceptsEmptyValues: true,
    regionNames: null,
  },
  describe: ({ provider, context, kubernetesNamespace, prefix, object }) =>
    `${provider}:${context}/${kubernetesNamespace}${prefix === '' ? '' : `:${prefix}`} (${object})`,
  load: async () => (await import('./adapter.ts')).kubernetesAdapter,
} as const satisfies MirrorProvider;
