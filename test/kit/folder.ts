import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { atEnd } from './lifetime.ts';

const listingsMax = 20;

/** Returns the real path of a new temporary folder, which is removed at the end of the running test, block or file. */
export function useFolder(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'env-cli-')));
  atEnd(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

/** Writes a file and its missing parents, and returns its path. By default, only its owner can read it, as keys and tokens require. */
export function writeIn(folder: string, name: string, content: string | Uint8Array, mode = 0o600): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
  return path;
}

/**
 * Calls `read` for each file below a folder, also for hidden ones, and returns the results by path.
 *
 * A running member replaces a file by renaming a temporary one. If a listed file is gone, the folder is listed and read again,
 * because the content of that file may now be under a name that was not listed, or was already read.
 */
export function readEachFile<Result>(folder: string, read: (path: string) => Result): Map<string, Result> {
  for (let listing = 1; ; listing++) {
    try {
      const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
      return new Map(files.map(({ parentPath, name }) => join(parentPath, name)).map((path) => [path, read(path)]));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || listing === listingsMax) throw error;
    }
  }
}

/** Returns the paths of the files below a folder that contain one of the parts. Programs may write to the folder meanwhile. */
export function filesContaining(folder: string, ...parts: readonly (string | Buffer)[]): string[] {
  const found = readEachFile(folder, (path) => {
    const content = readFileSync(path);
    return parts.some((part) => content.includes(part));
  });
  return [...found.keys()].filter((path) => found.get(path));
}
