import type { MirrorProvider } from '@env-cli/provider-common';

import { valueBytesMax } from './limits.ts';
import { dockerSwarmOptions } from './target-options.ts';

/** Secrets and configs of Docker Swarm. */
export const dockerSwarm = {
  name: 'docker-swarm',
  flag: '--docker-swarm',
  text: 'write secrets or configs to Docker Swarm',
  site: { vendor: 'Docker', service: 'Swarm', account: ['server'] },
  options: dockerSwarmOptions,
  store: { features: ['secrets'], valueBytesMax, totalBytesMax: null, acceptsEmptyValues: false, regionNames: null },
  describe: ({ provider, server, prefix, layout, configs }) =>
    `${[provider, server, prefix].filter((part) => part !== '').join(':')} (${configs === true ? 'configs' : 'secrets'}, ${layout})`,
  load: async () => (await import('./adapter.ts')).dockerSwarmAdapter,
} as const satisfies MirrorProvider;
