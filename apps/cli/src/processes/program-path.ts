import { accessSync, constants, existsSync, lstatSync, statSync } from 'node:fs';
import { delimiter, extname, join, resolve } from 'node:path';

import type { Io } from '../output/io.ts';

/** Search path for commands if PATH is not set. */
const defaultPath = '/bin:/usr/bin';

/** PATHEXT also lists documents such as `.js`, which would open in Windows Script Host. */
const windowsEndings = ['.com', '.exe', '.bat', '.cmd'];

/** Returns the error code that a start of this program would give, or null. */
export function programProblem(file: string, env: Io['env']): 'EACCES' | 'ENOENT' | null {
  if (process.platform === 'win32') {
    if (windowsProgram(file, env) !== null) return null;
    return existsSync(file) ? 'EACCES' : 'ENOENT';
  }
  if (posixProgram(file, env) !== null) return null;
  return searchedPaths(file, env).some((path) => existsSync(path)) ? 'EACCES' : 'ENOENT';
}

/** Finds a program in the order of a shell. Returns its path, or null. */
export function posixProgram(file: string, env: Io['env']): string | null {
  return searchedPaths(file, env).find(isExecutable) ?? null;
}

function searchedPaths(file: string, env: Io['env']): string[] {
  return file.includes('/') ? [file] : (env['PATH'] ?? defaultPath).split(delimiter).map((folder) => join(folder, file));
}

/** Finds a program or batch file in the order of cmd.exe. Returns its absolute path, or null. */
export function windowsProgram(file: string, env: Io['env']): string | null {
  const variables = new Map(Object.entries(env).map(([name, value]) => [name.toUpperCase(), value]));
  const endings = variables.get('PATHEXT')?.toLowerCase().split(';') ?? windowsEndings;
  const names = ['', ...endings]
    .map((ending) => file + ending)
    .filter((name) => windowsEndings.includes(extname(name).toLowerCase()));
  const current = variables.has('NODEFAULTCURRENTDIRECTORYINEXEPATH') ? [] : ['.'];
  const searched = variables.get('PATH')?.replaceAll('"', '').match(/[^;]+/g) ?? [];
  const folders = /[\\/]/.test(file) ? ['.'] : [...current, ...searched];
  return folders.flatMap((folder) => names.map((name) => resolve(folder, name))).find(isFileOrLink) ?? null;
}

/** The programs of the Microsoft Store are links that `stat` cannot follow. */
function isFileOrLink(path: string): boolean {
  try {
    return !lstatSync(path).isDirectory();
  } catch {
    return false;
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
