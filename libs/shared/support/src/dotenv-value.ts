/**
 * The reason why a dotenv file cannot contain a value; null if it can.
 *
 * There is no standard for dotenv files, and readers differ:
 *
 * - `sh` ends a single-quoted string at the first `'` and expands `$` in double quotes.
 * - npm's dotenv and Node.js know only the escape `\n` and drop carriage returns.
 * - python-dotenv resolves `\\` and `\'` in single quotes. It also replaces `${NAME}` unless it is called with
 *   `interpolate=False`, which no format can prevent.
 *
 * Values that these readers interpret differently are refused, because a reported error is better than a wrong password.
 */
export function dotenvValueProblem(value: string): string | null {
  const differs = 'and programs read such dotenv values differently';
  if (value.includes('\0')) return 'the value contains a zero byte, which a dotenv file cannot contain';
  if (value.includes('\r')) return 'the value contains a carriage return, which some readers of dotenv files drop';
  if (/\\\\|\\$/.test(value)) return `the value contains \\\\ or ends with \\, ${differs}`;
  if (value.includes("'") && /["$`\\]/.test(value)) return `the value contains ' and one of " $ \` \\, ${differs}`;
  return null;
}

/** Writes a value that {@link dotenvValueProblem} has accepted, with quotes only if it needs them. */
export function dotenvValue(value: string): string {
  return isUnquotedValue(value) ? value : quotedDotenvValue(value);
}

export function quotedDotenvValue(value: string): string {
  const quote = value.includes("'") ? '"' : "'";
  return `${quote}${value}${quote}`;
}

/**
 * True if all dotenv parsers read the value correctly without quotes. `docker run --env-file`, podman, kubectl and dotenv-java
 * treat quotes as part of the value, so quotes are written only where they are needed. A shell expands `~` and `$`, npm's dotenv
 * ends a value at `#`, and zsh replaces a value that begins with `=` by the path of a program.
 */
export function isUnquotedValue(value: string): boolean {
  return /^(?!=)[\p{L}\p{M}\p{N}_@%+=:,./?!^*[\]{}-]*$/u.test(value);
}
