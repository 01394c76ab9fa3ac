import { unreachable } from '@env-cli/support';

import { refusedError } from '../errors/cli-error.ts';
import { parseDotenv } from './dotenv.ts';
import { parseEnvFile } from './env-file.ts';
import { parseJsonFile } from './json-file.ts';
import { LineError } from './line-error.ts';
import { resolveReferences, findUnresolved } from './references.ts';

export type ImportFormat = 'dotenv' | 'json' | 'yaml' | 'env-file';

export interface FileVariables {
  readonly values: Readonly<Record<string, string>>;
  /** Variables whose values contain references that were not replaced. */
  readonly unresolved: readonly { readonly name: string; readonly line: number }[];
}

export interface FileOptions {
  readonly format: ImportFormat;
  /** Whether references in a dotenv file are replaced by the values of earlier lines. */
  readonly resolveReferences: boolean;
}

/** Parses all variables of a file. An error names the line. */
export async function parseVariables(
  path: string,
  text: string,
  { format, resolveReferences: resolved }: FileOptions,
): Promise<FileVariables> {
  try {
    switch (format) {
      case 'dotenv':
        return fromDotenv(text, resolved);
      case 'json':
        return { values: parseJsonFile(text), unresolved: [] };
      case 'yaml':
        return { values: await fromYaml(text), unresolved: [] };
      case 'env-file':
        return { values: parseEnvFile(text), unresolved: [] };
      default:
        return unreachable(format);
    }
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw refusedError(`${path}, line ${error.line}: ${error.message}. Nothing was written.`);
  }
}

function fromDotenv(text: string, resolved: boolean): FileVariables {
  const assignments = parseDotenv(text);
  const variables = resolved ? resolveReferences(assignments) : assignments;
  return { values: Object.fromEntries(variables.map(({ name, value }) => [name, value])), unresolved: findUnresolved(variables) };
}

async function fromYaml(text: string): Promise<Readonly<Record<string, string>>> {
  const { parseYaml } = await import('./yaml.ts');
  return Object.fromEntries(
    parseYaml(text).map(({ name, value, line }) => {
      if (typeof value !== 'string') throw new LineError(line, `${name} is a mapping, not a string`);
      return [name, value];
    }),
  );
}
