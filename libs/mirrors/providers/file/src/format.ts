// The command line loads this file on Node.js 20.0, where an import of `parseEnv` by its name fails.
import * as util from 'node:util';

import { encodeUtf8, envFileProblem } from '@env-cli/support';

import { dotenvProblem, dotenvContent, type FileVariable, utf8StringOf, withoutNeedlessQuotes } from './dotenv.ts';

/** A file format for environments. */
export interface FileFormat {
  readonly extension: string;
  /** The reason why a file cannot contain a variable; null if it can. */
  problem(variable: FileVariable): string | null;
  /** Reads the variables of a file; null if the file has another format. */
  read(text: string): Readonly<Record<string, string>> | null;
  /**
   * Creates a file with its variables sorted by name. `missing` names the variables that the file cannot contain, for a comment.
   */
  bytes(environment: string, variables: readonly FileVariable[], missing?: readonly string[]): Uint8Array;
  /** Converts a file of an earlier version to the current format. Returns other files unchanged. */
  renewed(bytes: Uint8Array): Uint8Array;
}

export type FileFormatName = 'dotenv' | 'json' | 'env-file';

export const fileFormats: Readonly<Record<FileFormatName, FileFormat>> = {
  dotenv: {
    extension: '.env',
    problem: dotenvProblem,
    read: (text) => ({ ...util.parseEnv(text) }) as Record<string, string>,
    bytes: (environment, variables, missing) => encodeUtf8(dotenvContent(commentOf(environment, missing), variables)),
    renewed: (bytes) => {
      const text = utf8StringOf(bytes);
      return text === null ? bytes : encodeUtf8(withoutNeedlessQuotes(text));
    },
  },
  json: {
    extension: '.json',
    problem: () => null,
    read: readJson,
    // An object from entries can have a property named `__proto__`.
    bytes: (_environment, variables) =>
      encodeUtf8(`${JSON.stringify(Object.fromEntries(variables.map(({ name, value }) => [name, value])), null, 2)}\n`),
    renewed: (bytes) => bytes,
  },
  'env-file': {
    extension: '.env-file',
    problem: ({ name, value }) => envFileProblem(name, value),
    read: readEnvFile,
    bytes: (environment, variables, missing) => {
      const lines = variables.map(({ name, value }) => `${name}=${value}\n`);
      return encodeUtf8(`# ${commentOf(environment, missing)}\n${lines.join('')}`);
    },
    renewed: (bytes) => bytes,
  },
};

export function isFileFormat(name: string): name is FileFormatName {
  return Object.hasOwn(fileFormats, name);
}

function commentOf(environment: string, missing: readonly string[] = []): string {
  const stale =
    missing.length === 0
      ? ''
      : ` These variables are missing or outdated, because this format does not support their values: ${missing.join(', ')}.`;
  return `env-cli keeps this file equal to ${environment}: change it there.${stale}`;
}

/** Docker reads everything after the `=` as the value. */
function readEnvFile(text: string): Readonly<Record<string, string>> {
  const lines = text.split(/\r?\n/).map((line) => line.trimStart());
  const assignments = lines.filter((line) => !line.startsWith('#') && line.includes('='));
  return Object.fromEntries(assignments.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]));
}

function readJson(text: string): Readonly<Record<string, string>> | null {
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) return null;
    const fields = Object.entries(parsed);
    return fields.every((field): field is [string, string] => typeof field[1] === 'string') ? Object.fromEntries(fields) : null;
  } catch {
    return null;
  }
}
