import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Search path for commands if PATH is not set. */
const defaultPath = '/bin:/usr/bin';

/** Returns the error code that a start of this program would give, or null. Windows has other rules, and always gets null. */
export function programProblem(file: string, searchPath: string = defaultPath): 'EACCES' | 'ENOENT' | null {
  const paths = file.includes('/') ? [file] : searchPath.split(delimiter).map((folder) => join(folder, file));
  if (process.platform === 'win32' || paths.some(isExecutable)) return null;
  return paths.some((path) => existsSync(path)) ? 'EACCES' : 'ENOENT';
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
