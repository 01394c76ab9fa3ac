import { statSync } from 'node:fs';

import { shellWord } from '@env-cli/support';
import { contextsPath } from '@env-cli/system';

import { CliError, exitCodes, refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';
import { contextOptionNames, globalOptions, type OptionName } from './global-options.ts';
import { writeSettingsFile } from './private-file.ts';

export { contextsPath };

/** The options of one context, in the form of the file. */
export type Context = Readonly<Partial<Record<OptionName, string>>>;

/** The contexts of a user. */
export interface Contexts {
  /** The default context, or null. */
  readonly current: string | null;
  readonly contexts: Readonly<Record<string, Context>>;
}

type Env = Readonly<Record<string, string | undefined>>;

const noContexts: Contexts = { current: null, contexts: {} };

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

/** Reads the contexts. Rejects a file that is invalid, or that other users can write. */
export function readContexts(env: Env): Contexts {
  const path = contextsPath(env);
  if (path === null) return noContexts;
  let text: string;
  try {
    const { mode } = statSync(path);
    // The file decides which cluster receives secrets.
    if (process.platform !== 'win32' && (mode & 0o022) !== 0)
      throw refusedError(`other users can write ${path}. Remove their permission: chmod 600 ${shellWord(path)}`);
    text = readFileWithin(path, inputLimits.settings).toString();
  } catch (error) {
    if (error instanceof CliError) throw error;
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return noContexts;
    throw refusedError(`cannot read ${path}: ${(error as Error).message}`);
  }
  return parseContexts(path, text);
}

function parseContexts(path: string, text: string): Contexts {
  const invalidFile = (what: string): CliError =>
    refusedError(`${path}: ${what}. Fix or remove the file. See 'env-cli context --help'`);
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw invalidFile('the file is not valid JSON');
  }
  if (!isObject(parsed) || !isObject(parsed['contexts'])) throw invalidFile('the field contexts is missing');
  const { current = null, contexts } = parsed;
  if (current !== null && (typeof current !== 'string' || !Object.hasOwn(contexts, current)))
    throw invalidFile('the current context does not exist');
  for (const [name, context] of Object.entries(contexts)) {
    if (!isObject(context)) throw invalidFile(`context ${name} is not an object`);
    for (const [option, value] of Object.entries(context)) {
      if (!(contextOptionNames as readonly string[]).includes(option))
        throw invalidFile(`context ${name} has an unknown option ${option}. Options are ${contextOptionNames.join(', ')}`);
      const problem =
        typeof value === 'string' ? globalOptions[option as OptionName].problem(value) : 'the value is not a string';
      if (problem !== null) throw invalidFile(`context ${name}, ${option}: ${problem}`);
    }
  }
  return { current, contexts: contexts as Contexts['contexts'] };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Replaces the contexts file atomically. Only its owner can read it. */
export function writeContexts(env: Env, contexts: Contexts): void {
  const path = contextsPath(env);
  if (path === null) throw refusedError('the directory for contexts is unknown. Set HOME or XDG_CONFIG_HOME');
  writeSettingsFile(path, `${JSON.stringify(contexts, null, 2)}\n`);
}

export function findContext({ contexts }: Contexts, name: string): Context {
  const found = Object.hasOwn(contexts, name) ? contexts[name] : undefined;
  if (found !== undefined) return found;
  throw new CliError(
    exitCodes.notFound,
    `context ${name} does not exist. To list all contexts, run 'env-cli context list'. To create it, run 'env-cli context set ${shellWord(name)} --endpoint HOST:PORT'.`,
  );
}

/** Returns the problem with the name of a context, or null. */
export function contextNameProblem(name: string): string | null {
  if (namePattern.test(name)) return null;
  return `'${name}' is not a valid context name. Use at most 64 letters, digits and . _ -, and start with a letter or digit`;
}
