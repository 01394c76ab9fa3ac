import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve, sep, win32 } from 'node:path';

import { oneLine } from '@env-cli/support';
import { parse, TomlError } from 'smol-toml';

import { refusedError, type CliError } from '../errors/cli-error.ts';
import type { InputLimit } from '../formats/bounded-input.ts';
import { readText } from '../formats/read-text.ts';
import type { Io } from '../output/io.ts';
import { foldersUpwards, isEnvironmentName, type Choice } from './choices.ts';

export const projectFileName = '.env-cli.toml';

const fileLimit: InputLimit = { bytesMax: 64 * 1024, of: 'a project file', advice: 'Give subfolders their own files.' };
const formAdvice =
  'Write [folders], and then one line such as "apps/web" = "web/dev" for each folder, with straight quotes and /.';

export interface ProjectFile {
  readonly path: string;
  readonly suggestions: readonly Pick<Choice, 'folder' | 'environment'>[];
}

/** Reads the nearest project file, which anyone can have written. Refusals quote no value. */
export async function readProjectFile(io: Io): Promise<ProjectFile | null> {
  const path = foldersUpwards()
    .map((folder) => join(folder, projectFileName))
    .find((each) => existsSync(each));
  if (path === undefined) return null;
  // A link to /dev/stdin would take the input of the command.
  if (!statSync(path).isFile()) throw invalid(path, 'it is not a regular file. Remove it.');
  const { folders, ...others } = parseToml(path, await readText(io, path, fileLimit));
  const [other] = Object.keys(others);
  if (other !== undefined)
    throw invalid(
      path,
      `the key "${other}" is not allowed. Cluster, namespace and credentials come from your context. ${formAdvice}`,
    );
  const entries = typeof folders === 'object' && !Array.isArray(folders) ? Object.entries(folders ?? {}) : [];
  if (entries.length === 0) throw invalid(path, `it names no folder. ${formAdvice}`);
  const environments = new Map<string, string>();
  for (const [key, environment] of entries) {
    const folder = folderOf(path, key);
    if (!isEnvironmentName(environment))
      throw invalid(path, `"${key}" needs the name of one environment, in lower case. ${formAdvice}`);
    if (environments.has(folder)) throw invalid(path, `the folder "${key}" is named twice. Remove one line.`);
    environments.set(folder, environment);
  }
  return { path, suggestions: [...environments].map(([folder, environment]) => ({ folder, environment })) };
}

function parseToml(path: string, text: string): Record<string, unknown> {
  try {
    return parse(text.replaceAll(/\r\n?/g, '\n'));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The other lines of the message quote the file.
    throw invalid(`${path}, line ${error.line}`, `${error.message.split('\n')[0]}. ${formAdvice}`);
  }
}

/** A folder may be missing, as on another branch. */
function folderOf(path: string, key: string): string {
  // TOML reads "apps\test" with a tab.
  if (/[\p{C}*]/u.test(key)) throw invalid(path, `"${key}" is not the path of one folder. ${formAdvice}`);
  const named = resolve(dirname(path), key.replaceAll('\\', '/'));
  const folder = existsSync(named) ? realpathSync.native(named) : named;
  const within = relative(dirname(path), folder);
  if (win32.isAbsolute(key) || win32.isAbsolute(within) || within.split(sep)[0] === '..')
    throw invalid(path, `"${key}" is outside of the project. Write a relative path below the folder of this file.`);
  return folder;
}

function invalid(place: string, problem: string): CliError {
  return refusedError(oneLine(`${place}: ${problem}`));
}
