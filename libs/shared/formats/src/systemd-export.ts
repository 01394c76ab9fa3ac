import { isUnquotedValue } from '@env-cli/support';

import { FormatError } from './format-error.ts';
import { isShellName } from './shell-assignment.ts';

/** systemd rejects a whole file with such a code point as invalid UTF-8. */
export function hasNoncharacter(value: string): boolean {
  return /\p{Noncharacter_Code_Point}/u.test(value);
}

/** Why systemd cannot give this variable to a service, or null. */
function systemdProblem(name: string, value: string): string | null {
  if (!isShellName(name)) return 'systemd ignores a name with . or -';
  if (value.includes('\0')) return 'the value contains a zero byte, which environment variables do not support';
  return hasNoncharacter(value) ? 'the value contains a Unicode noncharacter, which systemd rejects' : null;
}

/** An assignment for `EnvironmentFile=` (systemd.exec(5)). It has the same meaning in sh. */
export function formatSystemdAssignment(name: string, value: string): string {
  const problem = systemdProblem(name, value);
  if (problem !== null) throw new FormatError(`${name} cannot be written: ${problem}. Use -o json or 'env-cli run'.`);
  return isUnquotedValue(value) ? `${name}=${value}\n` : `${name}="${value.replace(/["\\`$]/g, '\\$&')}"\n`;
}
