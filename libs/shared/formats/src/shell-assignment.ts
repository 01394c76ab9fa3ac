import { FormatError } from './format-error.ts';

/** A carriage return inside single quotes. Editors and imports could treat the character itself as a part of a line break. */
export const shellCarriageReturn = String.raw`'"$(printf '\r')"'`;

/** Whether sh and systemd accept the name. The cluster also accepts `.` and `-`. */
export function isShellName(name: string): boolean {
  return /^[A-Za-z_][A-Za-z0-9_]*$/.test(name);
}

/** Formats a line for `eval` that exports a variable. */
export function formatShellAssignment(name: string, value: string): string {
  if (!isShellName(name)) {
    throw new FormatError(`${name} is not a valid name for a shell variable. Use -o dotenv, -o json or 'env-cli run'.`);
  }
  if (value.includes('\0'))
    throw new FormatError(`the value of ${name} contains a zero byte, which shells do not support. Use -o json.`);
  return `export ${name}='${value.replaceAll("'", String.raw`'\''`).replaceAll('\r', shellCarriageReturn)}'\n`;
}
