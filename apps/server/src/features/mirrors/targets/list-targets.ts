/** The rules and notes for mirrors to the lists of variables of CI and hosting platforms. */
import type { MirrorDefinition } from '@env-cli/mirroring';
import type { Forecast } from '@env-cli/outbox';
import { optionOf } from '@env-cli/provider-common';

import { invalid } from '../../../calls/errors/refusal.ts';
import { targetAdapters } from './target-adapters.ts';

export function requireReadableImports(definition: MirrorDefinition): void {
  const kind = targetAdapters.kindOf(definition);
  const hasSecrets = definition.variables !== 'plain' || optionOf(definition)('plain_as') === 'secret';
  if (!kind?.list || definition.onDrift !== 'import' || !hasSecrets) return;
  const next = 'Use overwrite or report, or deliver only plain variables with --variables plain';
  throw invalid('mirror.drift', `cannot be import, because ${kind.site.vendor} does not return secrets. ${next}`);
}

export function statusNotesOf(definition: MirrorDefinition): string[] {
  const facts = targetAdapters.kindOf(definition)?.list;
  return facts ? [facts.takesEffect] : [];
}

export function forecastNotesOf(definition: MirrorDefinition, isDeleted: boolean, { replaced }: Forecast): string[] {
  const facts = targetAdapters.kindOf(definition)?.list;
  if (!facts) return [];
  const { count, hiddenCount, keys } = replaced;
  const names = `${keys.join(', ')}${count > keys.length ? `, and ${count - keys.length} more` : ''}`;
  return [
    ...(count > 0 ? [`The mirror replaces the existing values of: ${names}.`] : []),
    ...(hiddenCount > 0 ? [`It cannot check whether they differ, because the target hides ${hiddenCount} of these values.`] : []),
    ...(isDeleted ? [] : [facts.unnoticed]),
    facts.takesEffect,
  ];
}
