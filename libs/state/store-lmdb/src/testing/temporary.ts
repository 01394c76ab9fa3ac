import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const made: string[] = [];

/** Creates a directory that is deleted when the process exits. */
export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'store-lmdb-'));
  made.push(path);
  return path;
}

process.once('exit', () => {
  for (const path of made) rmSync(path, { recursive: true, force: true });
});
