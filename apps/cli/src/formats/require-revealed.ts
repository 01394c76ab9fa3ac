import type { Variable } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import { refusedError } from '../errors/cli-error.ts';

/** Throws an error if a value is masked, because an incomplete file would look complete. */
export function requireRevealed(environment: string, variables: readonly Variable[]): readonly RevealedVariable[] {
  const masked = variables.filter(({ value }) => value === null);
  if (masked.length > 0) {
    const names =
      masked.length > 5
        ? `${masked
            .slice(0, 5)
            .map(({ name }) => name)
            .join(', ')}, …`
        : masked.map(({ name }) => name).join(', ');
    throw refusedError(
      `${masked.length} of the ${variables.length} variables of ${environment} ${masked.length === 1 ? 'is a secret' : 'are secrets'} (${names}). To export ${masked.length === 1 ? 'it' : 'them'}, add --reveal.`,
    );
  }
  return variables.map(({ name, value }) => ({ name, value: value ?? '' }));
}
