import { type EnvironmentDraft, type NetChange, undeclaredLevel } from '@env-cli/keyspace';

import { isMarkedFrozen } from '../links/link-properties.ts';
import { sealBytesMax } from '../validation/write-rules.ts';
import type { WriteSettings } from './write-settings.ts';

/** The change of a named environment. It removes the properties that describe the previous change. */
export function ownChangeOf(draft: EnvironmentDraft): NetChange | null {
  const net = draft.net();
  if (net === null || draft.properties.isEmpty) return net;
  draft.properties = draft.properties.with('origin', null).with('causes', null);
  return draft.net();
}

/** The size limit that an environment exceeds after a change, or null. */
export function excessOfChange(
  { before, after, propertiesAfter, contentBytes }: NetChange,
  { limits, featureLevel }: WriteSettings,
): { readonly limit: 'variablesMax' | 'environmentBytesMax'; readonly actual: number } | null {
  // A dependent at its size limit must not prevent a revocation.
  if (isMarkedFrozen(propertiesAfter) && before !== null && !isMarkedFrozen(before.properties)) return null;
  const { count } = after.variables;
  if (count > limits.variablesMax) return { limit: 'variablesMax', actual: count };
  // Encryption must not reduce the capacity of an environment.
  const bytes = contentBytes - (featureLevel >= undeclaredLevel ? sealBytesMax * count : 0);
  return bytes > limits.environmentBytesMax ? { limit: 'environmentBytesMax', actual: bytes } : null;
}
