import type { DotenvVariable } from './dotenv.ts';

export const commandAdvice = "Pipe the output of a command into 'env-cli set ENVIRONMENT NAME=-'.";
export const assignmentsAdvice = 'Write each assignment on its own line.';

const textAdvice = "For text, quote the value with '…'.";

/** Whether the name or the first line of a file says that a shell runs it. */
export function isShellFile(name: string, file: string): boolean {
  return /(?:\.(?:envrc|sh|bash|zsh)|\.envrc\.\w+|\.(?:bash|zsh)rc|\.profile)$/i.test(name) || file.startsWith('#!');
}

/**
 * Says why a shell would get another value, or returns null. `isShell`: the file is a script. In other files, only a line with `export`
 * gets all checks, because passwords and connection strings contain the same characters.
 */
export function shellProblemOf({ value, dollars, written, isExported }: DotenvVariable, isShell: boolean): string | null {
  if (written.startsWith("'")) return null;
  const isCode = isShell || isExported;
  const isBare = !/^["`]/.test(written);
  const lastClosing = value.lastIndexOf(')');
  if (dollars.some((at) => value[at + 1] === '(' && at < lastClosing) || (isCode && hasBackquote(written)))
    return `the value contains a command of a shell, which did not run. ${commandAdvice} ${textAdvice}`;
  if (isBare && (isCode ? /[\s;][A-Za-z_]\w*=/ : /\s[A-Z_][A-Z\d_]+=/).test(written))
    return `the rest of the line is a part of the value, although a shell would set a further variable. ${assignmentsAdvice} ${textAdvice}`;
  const hasParameter = dollars.some((at) => /[\d*@#?!-]/.test(value[at + 1] ?? ''));
  if (isCode && (hasParameter || (isBare && /(?:^|:)~|[\s;&|<>(){\\"']/.test(written.replaceAll('${', '')))))
    return `a shell would change or end the value at a space or at one of $ ~ ; & | < > ( ) { \\ " '. It remains as it is. ${textAdvice}`;
  return null;
}

function hasBackquote(written: string): boolean {
  for (let at = 0; at < written.length; at += written[at] === '\\' ? 2 : 1) if (written[at] === '`') return true;
  return false;
}
