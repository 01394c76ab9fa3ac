import { optionOf, plainValuesOption, type TargetDefinition } from '@env-cli/provider-common';

import { targetAdapters } from './target-adapters.ts';

/** What a mirror does with secrets, if its workloads show all their values. Null for other targets. */
export function workloadSecretsOf(target: TargetDefinition): 'references' | 'blocked' | 'plain' | null {
  if (!targetAdapters.kindOf(target)?.options.includes(plainValuesOption)) return null;
  if (optionOf(target)('secrets_from')) return 'references';
  return optionOf(target)('plain_values') === 'off' ? 'blocked' : 'plain';
}
