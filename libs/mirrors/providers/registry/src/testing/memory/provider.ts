import type { TargetKind } from '@env-cli/provider-common';

import { memoryOptions } from './target-options.ts';

/** Objects in the memory of a test. It shows what a new provider consists of: this description and an adapter. */
export const memory = {
  name: 'memory',
  text: 'write objects into the memory of a test',
  site: { vendor: 'Local', service: 'Memory', account: ['store'] },
  options: memoryOptions,
  store: null,
  load: async () => (await import('./adapter.ts')).memoryAdapter,
} as const satisfies TargetKind;
