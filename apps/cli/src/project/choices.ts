import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { shellWord } from '@env-cli/support';

import { CliError, refusedError } from '../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../formats/bounded-input.ts';
import type { Io } from '../output/io.ts';
import { contextsPath } from '../settings/contexts.ts';
import { withFileLock } from '../settings/file-lock.ts';
import { writeSettingsFile } from '../settings/private-file.ts';

/** What a user has chosen for a folder with `env-cli setup`. */
export interface Choice {
  /** An absolute path without links. */
  readonly folder: string;
  readonly environment: string;
  readonly namespace: string;
  readonly context: string | null;
  /** The cluster that `setup` has shown, if it was not that of the context. It is only compared. */
  readonly cluster: string | null;
  /** The accepted project file. Null for a personal choice. */
  readonly file: string | null;
  /** The suggestion of the project file at that time. */
  readonly suggested: string | null;
}

/** Checks only the form. The cluster has further rules. */
export function isEnvironmentName(text: unknown): text is string {
  return typeof text === 'string' && /^[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9._-]+)*$/.test(text);
}

/** The current folder, followed by its parents. Empty if it was removed. */
export function foldersUpwards(): readonly string[] {
  try {
    const folders = [realpathSync.native('.')];
    for (let folder = folders[0]!; folder !== dirname(folder); folder = dirname(folder)) folders.push(dirname(folder));
    return folders;
  } catch {
    return [];
  }
}

/** The entry of the current folder, or of its nearest parent. */
export function nearestOf<T extends { readonly folder: string }>(entries: readonly T[]): T | undefined {
  return foldersUpwards().flatMap((each) => entries.filter(({ folder }) => folder === each))[0];
}

function choicesPath(env: Io['env']): string | null {
  const contexts = contextsPath(env);
  return contexts === null ? null : join(dirname(contexts), 'folders.json');
}

/** Rejects a file that is invalid, or that other users can write. */
export function readChoices(env: Io['env']): readonly Choice[] {
  const path = choicesPath(env);
  if (path === null || !existsSync(path)) return [];
  if (process.platform !== 'win32' && (statSync(path).mode & 0o022) !== 0)
    throw refusedError(`other users can write ${path}. Remove their permission: chmod 600 ${shellWord(path)}`);
  try {
    const choices: unknown = JSON.parse(readFileWithin(path, inputLimits.settings).toString().trim());
    if (Array.isArray(choices) && choices.every(isChoice)) return choices;
  } catch (error) {
    if (error instanceof CliError) throw error;
  }
  throw refusedError(`${path} is damaged or unreadable. Remove it, and run 'env-cli setup' again.`);
}

function isChoice(value: Partial<Choice> | null): value is Choice {
  const { folder, environment, namespace, context, cluster, file, suggested } = value ?? {};
  return (
    isEnvironmentName(environment) &&
    [folder, namespace].every((each) => typeof each === 'string') &&
    [context, cluster, file, suggested].every((each) => each === null || typeof each === 'string')
  );
}

export async function changeChoices(env: Io['env'], change: (before: readonly Choice[]) => readonly Choice[]): Promise<void> {
  const path = choicesPath(env);
  if (path === null) throw refusedError('the directory for your settings is unknown. Set HOME or XDG_CONFIG_HOME');
  await withFileLock(`${path}.lock`, () => writeSettingsFile(path, `${JSON.stringify(change(readChoices(env)), null, 2)}\n`));
}
