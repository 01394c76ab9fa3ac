import type { CloudProvider } from '@env-cli/outbox';
import { defaultTemplates, NameTemplate, optionValuesOf, type ProviderAdapter, storedOptionsOf } from '@env-cli/provider-common';

import { MemoryProvider } from './memory-provider.ts';
import { memoryOptions } from './target-options.ts';

const name = 'memory';

export const memoryAdapter: ProviderAdapter<object> = {
  definitionOf({ values }) {
    const options = storedOptionsOf(name, memoryOptions, values);
    return { provider: name, targetKey: `${name}/${values['store']}`, options, layout: 'per-variable' };
  },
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
