import { FormatError } from './format-error.ts';

/**
 * Formats one line of PowerShell that sets a variable. A pipe passes each line to `Invoke-Expression` separately.
 *
 * The line is printable ASCII. Windows PowerShell 5.1 decodes scripts and the output of programs with a local code page, and all
 * versions end a string at a typographic quote. Other bytes could therefore change a value, or run a part of it as code.
 */
export function formatPowerShellAssignment(name: string, value: string): string {
  if (!/^[\w.-]+$/.test(name)) throw new FormatError(`${name} is not a valid name for PowerShell. Use -o json.`);
  if (value.includes('\0'))
    throw new FormatError(`the value of ${name} contains a zero byte, which environment variables do not support. Use -o json.`);
  return `${/[.-]/.test(name) ? `\${env:${name}}` : `$env:${name}`} = ${expressionOf(value)}\n`;
}

function expressionOf(value: string): string {
  const quoted = `'${value.replaceAll("'", "''")}'`;
  if (!/[^ -~]/.test(value)) return quoted;
  // Version 5.1 has no escape for Unicode in its own strings.
  const escaped = quoted.replace(/[^ -~]|\\/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return `[regex]::Unescape(${escaped})`;
}
