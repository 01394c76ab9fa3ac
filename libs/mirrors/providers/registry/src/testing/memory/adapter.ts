import type { CloudProvider } from '@env-cli/outbox';
import { defaultTemplates, NameTemplate, optionValuesOf, type ProviderAdapter, storedOptionsOf } from '@env-cli/provider-common';

import { MemoryProvider } from './memory-provider.ts';
import { memoryOptions } from './target-options.ts';

const name = 'memory';

/** The message of the API that would describe such a target. */
interface MemoryTarget {
  readonly store: string;
}

export const memoryAdapter: ProviderAdapter<MemoryTarget, MemoryTarget, object> = {
  definitionOf({ store }) {
    const options = storedOptionsOf(name, memoryOptions, { store });
    return { provider: name, targetKey: `${name}/${store}`, options, layout: 'per-variable' };
  },
  targetOf: ({ options }) => ({ store: optionValuesOf(name, memoryOptions, options)['store']! }),
  open(definition, context): CloudProvider {
    const values = optionValuesOf(name, memoryOptions, definition.options);
    const { layout } = definition;
    return new MemoryProvider(values['store']!, context, {
      layout,
      names: new NameTemplate('', defaultTemplates[layout], layout),
      emptyValues: values['empty_values'] as 'refuse' | 'skip' | 'replace',
      emptyReplacement: '',
      unfitValues: 'refuse',
    });
  },
};
