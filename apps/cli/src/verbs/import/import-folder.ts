import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { formatByEnding, type ImportFormat } from '@env-cli/formats';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { oneLine } from '../../output/text.ts';

/** A file of a folder that becomes an environment. */
export interface FolderFile {
  readonly path: string;
  readonly format: ImportFormat;
  readonly environment: string;
}

export interface FolderContent {
  readonly files: readonly FolderFile[];
  /** Paths that are not imported, because their names have no known format or because they belong to npm or Git. */
  readonly skipped: readonly string[];
}

/** Maximum number of files in one import. All files are read before the first environment is written. */
const filesMax = 10_000;

/** Maximum number of names in a message. */
const namesShownMax = 5;

/** Folders without configuration files, which often contain tens of thousands of other files. */
const skippedFolders = new Set(['node_modules', '.git']);

/** What the cluster accepts as the name of an environment. */
const environmentPattern = /^[a-z0-9][a-z0-9._-]*(?:\/[a-z0-9][a-z0-9._-]*)*$/;

/**
 * Returns the files below a folder and the environment of each file. `eu/prod.env` becomes `PREFIXeu/prod`. The files of web frameworks use the
 * name of their folder: `web/.env` becomes `PREFIXweb`, and `web/.env.production` becomes `PREFIXweb/production`. `only`: import only files of
 * this format. Throws an error if a file name is not a valid environment name, or if two files have the same environment.
 */
export async function readFolder(folder: string, prefix: string, only: ImportFormat | undefined): Promise<FolderContent> {
  const files: FolderFile[] = [];
  const skipped: string[] = [];
  if (only === 'systemd') throw usageError('--format systemd requires a file, because no extension marks such files in a folder');
  const paths: string[] = [];
  await collectFiles(folder, '', { paths, skipped });
  for (const path of paths.toSorted()) {
    const format = formatOfName(path, only);
    if (format === null || (only !== undefined && format !== only)) skipped.push(path);
    else files.push({ path: join(folder, path), format, environment: environmentOf(prefix, path) });
  }
  const ending = only === undefined ? '.env, .json or .yaml' : only === 'dotenv' ? '.env' : `.${only}`;
  if (files.length === 0) throw refusedError(`${folder} contains no file with the extension ${ending}. Nothing was written.`);
  if (files.length > filesMax)
    throw refusedError(`${folder} contains ${files.length} files; the limit is ${filesMax}. Import its subfolders separately`);
  assertValidNames(files);
  return { files, skipped };
}

async function collectFiles(folder: string, below: string, found: { paths: string[]; skipped: string[] }): Promise<void> {
  const entries = await readdir(join(folder, below), { withFileTypes: true }).catch((error: unknown) => {
    throw refusedError(oneLine(`cannot read ${join(folder, below)}: ${(error as Error).message}`));
  });
  for (const entry of entries) {
    const path = below === '' ? entry.name : `${below}/${entry.name}`;
    if (entry.isDirectory() && !skippedFolders.has(entry.name)) await collectFiles(folder, path, found);
    else if (entry.isFile() || (entry.isSymbolicLink() && (await isLinkToFile(join(folder, path))))) found.paths.push(path);
    else found.skipped.push(path);
  }
}

async function isLinkToFile(path: string): Promise<boolean> {
  return await stat(path).then(
    (found) => found.isFile(),
    () => false,
  );
}

/** A name such as `.env.production` ends with the name of a mode, and its format is dotenv. */
function formatOfName(path: string, only: ImportFormat | undefined): ImportFormat | null {
  const format = formatByEnding(path);
  // Projects in Java have such files for builds, logs and translations, so they are imported only on request.
  if (format === 'properties' && only === format) return format;
  if (format !== null && format !== 'shell' && format !== 'jsonl' && format !== 'properties') return format;
  return /(?:^|\/)\.env\.[^/]+$/.test(path) ? 'dotenv' : null;
}

function environmentOf(prefix: string, path: string): string {
  const stem = path.replace(/\.(?:json|ya?ml|properties)$/i, '');
  const name = stem.replace(/(^|\/)\.env(?:\.([^/]+))?$/, (_all, before: string, mode = '') => before + mode);
  return (folderOfPrefix(prefix) + (name === stem ? name.replace(/\.env(?:-file)?$/i, '') : name)).replace(/\/$/, '');
}

/** A prefix that ends with a letter or a digit is a folder: `shop` becomes `shop/prod`, but `shop-` becomes `shop-prod`. */
export function folderOfPrefix(prefix: string): string {
  return /[a-z0-9]$/i.test(prefix) ? `${prefix}/` : prefix;
}

function assertValidNames(files: readonly FolderFile[]): void {
  const bad = files.filter(({ environment }) => !environmentPattern.test(environment));
  if (bad.length > 0) {
    throw refusedError(
      `${summarizeNames(bad.map(({ path }) => path))}: invalid environment name. Names contain a-z, 0-9, '.', '_', '-' and '/'. ` +
        "Rename the file, or import it separately with 'env-cli import FILE ENVIRONMENT'. Nothing was written.",
    );
  }
  const fileOf = new Map<string, string>();
  for (const { environment, path } of files) {
    const other = fileOf.get(environment);
    if (other !== undefined)
      throw refusedError(`${other} and ${path} would both become ${environment}. Rename one of them. Nothing was written.`);
    fileOf.set(environment, path);
  }
}

/** Lists at most {@link namesShownMax} names, and the number of the others. */
export function summarizeNames(names: readonly string[]): string {
  const shown = oneLine(names.slice(0, namesShownMax).join(', '));
  return names.length > namesShownMax ? `${shown} and ${names.length - namesShownMax} more` : shown;
}
