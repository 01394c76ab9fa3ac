import type { Variable } from '@env-cli/client';
import { unreachable } from '@env-cli/support';

import { refusedError } from '../errors/cli-error.ts';
import { formatEnvFileAssignment, formatDotenvAssignment } from './dotenv-export.ts';
import { formatJson } from '../output/json.ts';
import { formatProperty } from './properties-export.ts';
import { formatShellAssignment } from './shell-assignment.ts';
import { formatSystemdAssignment } from './systemd-export.ts';
import { formatYaml } from '../output/data-output.ts';

export const exportFormats = ['dotenv', 'env-file', 'json', 'yaml', 'shell', 'systemd', 'properties'] as const;
export type ExportFormat = (typeof exportFormats)[number];

/** A variable with a visible value. */
export interface RevealedVariable {
  readonly name: string;
  readonly value: string;
}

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

export async function formatExport(variables: readonly RevealedVariable[], format: ExportFormat): Promise<string> {
  switch (format) {
    case 'dotenv':
      return variables.map(({ name, value }) => formatDotenvAssignment(name, value)).join('');
    case 'env-file':
      return variables.map(({ name, value }) => formatEnvFileAssignment(name, value)).join('');
    case 'json':
    case 'yaml': {
      const values = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
      return format === 'json' ? formatJson(values) : await formatYaml(values);
    }
    case 'shell':
      return variables.map(({ name, value }) => formatShellAssignment(name, value)).join('');
    case 'systemd':
      return variables.map(({ name, value }) => formatSystemdAssignment(name, value)).join('');
    case 'properties':
      return variables.map(({ name, value }) => formatProperty(name, value)).join('');
    default:
      return unreachable(format);
  }
}
