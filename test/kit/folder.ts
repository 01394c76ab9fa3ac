import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { atEnd } from './lifetime.ts';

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
