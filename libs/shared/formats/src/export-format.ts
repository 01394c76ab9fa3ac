import { escapeHidden, unreachable } from '@env-cli/support';

import { formatEnvFileAssignment, formatDotenvAssignment } from './dotenv-export.ts';
import { formatPowerShellAssignment } from './powershell-export.ts';
import { formatProperty } from './properties-export.ts';
import { formatShellAssignment } from './shell-assignment.ts';
import { formatSystemdAssignment } from './systemd-export.ts';

export const exportFormats = ['dotenv', 'env-file', 'json', 'yaml', 'shell', 'systemd', 'properties', 'powershell'] as const;
export type ExportFormat = (typeof exportFormats)[number];

/** A variable with a visible value. */
export interface RevealedVariable {
  readonly name: string;
  readonly value: string;
}

export async function formatExport(variables: readonly RevealedVariable[], format: ExportFormat): Promise<string> {
  switch (format) {
    case 'dotenv':
      return variables.map(({ name, value }) => formatDotenvAssignment(name, value)).join('');
    case 'env-file':
      return variables.map(({ name, value }) => formatEnvFileAssignment(name, value)).join('');
    case 'json':
    case 'yaml': {
      // Without a prototype, `__proto__` is an ordinary name, and V8 creates no class for each list of names.
      const values = Object.create(null) as Record<string, string>;
      for (const { name, value } of variables) values[name] = value;
      return format === 'json'
        ? `${escapeHidden(JSON.stringify(values, null, 2))}\n`
        : (await import('./lazy-yaml.ts')).writeYaml(values);
    }
    case 'shell':
      return variables.map(({ name, value }) => formatShellAssignment(name, value)).join('');
    case 'powershell':
      return variables.map(({ name, value }) => formatPowerShellAssignment(name, value)).join('');
    case 'systemd':
      return variables.map(({ name, value }) => formatSystemdAssignment(name, value)).join('');
    case 'properties':
      return variables.map(({ name, value }) => formatProperty(name, value)).join('');
    default:
      return unreachable(format);
  }
}
