import type { MirrorDefinition } from '@env-cli/mirroring';
import { optionOf, plainValuesOption, type TargetDefinition } from '@env-cli/provider-common';

import { targetAdapters } from './target-adapters.ts';

/** What a mirror does with secrets, if its workloads show all their values. Null for other targets. */
export function workloadSecretsOf(target: TargetDefinition): 'references' | 'blocked' | 'plain' | null {
  if (!showsValues(target)) return null;
  if (optionOf(target)('secrets_from')) return 'references';
  return isOff(target) ? 'blocked' : 'plain';
}

/** For a request without the option: a new mirror has no plain values, and an existing one keeps its setting. */
export function withDefaultPlainValues(
  target: TargetDefinition,
  current: Pick<MirrorDefinition, 'options'> | null,
): TargetDefinition {
  if (!showsValues(target) || (current !== null && !isOff(current))) return target;
  const options = [...target.options, { key: 'plain_values', value: 'off' }];
  return { ...target, options: options.toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
}

function showsValues(target: TargetDefinition): boolean {
  return targetAdapters.kindOf(target)?.options.includes(plainValuesOption) === true;
}

function isOff(target: Pick<MirrorDefinition, 'options'>): boolean {
  return optionOf(target)('plain_values') === 'off';
}
