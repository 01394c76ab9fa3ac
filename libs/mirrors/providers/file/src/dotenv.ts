// The command line loads this file on Node.js 20.0, where an import of `parseEnv` by its name fails.
import * as util from 'node:util';

import { decodeUtf8, dotenvValue, dotenvValueProblem, quotedDotenvValue } from '@env-cli/support';

/** A variable in a file. */
export interface FileVariable {
  readonly name: string;
  readonly value: string;
}

/** The reason why a dotenv file cannot contain a variable; null if it can. */
export function dotenvProblem({ name, value }: FileVariable): string | null {
  const problem = /^[A-Za-z_]\w*$/.test(name) ? dotenvValueProblem(value) : 'a shell does not accept a name with . or -';
  return problem === null ? null : `${problem}: use a mirror with format json${/[\0\r\n]/.test(value) ? '' : ' or env-file'}`;
}

/** Creates a dotenv file. {@link dotenvProblem} has accepted all variables. Values are quoted only if necessary. */
export function dotenvContent(comment: string, variables: readonly FileVariable[]): string {
  return fileContent(comment, variables, dotenvValue);
}

/**
 * Converts a file that the first release wrote to the current format. That release put every value in quotes. All other files are
 * returned unchanged.
 */
export function withoutNeedlessQuotes(text: string): string {
  const [, comment] = /^# (.*)\n/.exec(text) ?? [];
  if (comment === undefined) return text;
  const variables = Object.entries(util.parseEnv(text)).map(([name, value]) => ({ name, value: value ?? '' }));
  return fileContent(comment, variables, quotedDotenvValue) === text ? dotenvContent(comment, variables) : text;
}

function fileContent(comment: string, variables: readonly FileVariable[], written: (value: string) => string): string {
  return `# ${comment}\n${variables.map(({ name, value }) => `${name}=${written(value)}\n`).join('')}`;
}

/** Decodes UTF-8; null if the bytes are not valid. */
export function utf8StringOf(value: Uint8Array): string | null {
  try {
    return decodeUtf8(value);
  } catch {
    return null;
  }
}
