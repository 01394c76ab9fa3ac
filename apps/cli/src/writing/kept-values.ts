import type { Client, Condition, EnvCliError, Environment, Updates } from '@env-cli/client';
import { type ResolvedVariable, withUsers } from '@env-cli/formats';

import { type CliError, refusedError } from '../errors/cli-error.ts';
import { listNames } from '../output/name-list.ts';
import { formatKeptSecrets, formatLosses, guardOf, placeholdersOf, unchangedConditions } from './value-guard.ts';

export interface EmptyFlags {
  readonly replace?: boolean;
  /** Write empty values and placeholders over secrets. With `replace`, also accept a file without variables. */
  readonly allowEmpty?: boolean;
  /** Leave out all empty values and placeholders. */
  readonly skipEmpty?: boolean;
}

export interface FileContent {
  readonly environment: string;
  readonly variables: Updates;
  readonly resolved?: readonly ResolvedVariable[];
}

/** What an import does with the empty values and placeholders of one environment. */
export interface KeptValues {
  /** The variables that it does not write. Their present values stay, also with `--replace`. */
  readonly names: ReadonlySet<string>;
  readonly conditions: readonly Condition[];
  /** A sentence about `names`. */
  readonly note: string | null;
  /** Why the import is refused. */
  readonly problem: string | null;
}

export const nothingKept: KeptValues = { names: new Set(), conditions: [], note: null, problem: null };

/** The field of a result as data that says that the cluster can still differ from the file. */
export function skippedField(count: number): { readonly skippedVariables?: number } {
  return count === 0 ? {} : { skippedVariables: count };
}

export function needsGuard({ variables }: Pick<FileContent, 'variables'>, { allowEmpty }: EmptyFlags): boolean {
  return allowEmpty !== true && placeholdersOf(variables).size > 0;
}

export async function keptValuesOf(
  client: Client,
  file: FileContent,
  present: Environment | null,
  flags: EmptyFlags,
): Promise<KeptValues> {
  const { environment, variables, resolved = [] } = file;
  if (!needsGuard(file, flags)) return nothingKept;
  if (flags.skipEmpty === true) {
    const names = withUsers([...placeholdersOf(variables).keys()], resolved);
    const note = `Not imported into ${environment}, because the value is missing: ${listNames([...names])}.`;
    // A replacement would remove a variable that another client has created since the read.
    const conditions = flags.replace === true ? unchangedConditions(environment, present, [...names]) : [];
    return { names, conditions, note, problem: null };
  }
  const { losses, conditions } = await guardOf(client, environment, present, variables);
  if (losses.length === 0) return { ...nothingKept, conditions };
  const names = losses.map(({ name }) => name);
  // A value that was built from a kept secret would lack that part.
  const isRefused = losses.some(({ isCertain }) => isCertain) || withUsers(names, resolved).size > names.length;
  if (isRefused) return { ...nothingKept, problem: formatLosses(environment, losses) };
  return { names: new Set(names), conditions, note: formatKeptSecrets(environment, names), problem: null };
}

/** `outcome`: a sentence about what was written. */
export function lossError(problem: string, outcome = ''): CliError {
  return refusedError(
    `${problem}. ${outcome}To import only the other variables, add --skip-empty. To replace the values, add --allow-empty.`,
  );
}

/** Returns null after a refusal. If its cause also concerns the write, the write reports it. */
export async function readIfAllowed(
  { environments }: Client,
  name: string,
  view: 'masked' | 'full',
): Promise<Environment | null> {
  try {
    return (await environments.get(name, { view })).environment;
  } catch (error) {
    if (['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED'].includes((error as EnvCliError).code)) throw error;
    return null;
  }
}

/** The updates without the kept names. A replacement must still name the own variables among them, or it would remove them. */
export function withoutKept(variables: Updates, { names }: KeptValues, replaced: Environment | null): Updates {
  if (names.size === 0) return variables;
  const staying = replaced?.variables.filter(({ name, origin }) => names.has(name) && origin === undefined) ?? [];
  return Object.fromEntries([
    ...Object.entries(variables).filter(([name]) => !names.has(name)),
    ...staying.map(({ name }) => [name, { keepValue: true }] as const),
  ]);
}
