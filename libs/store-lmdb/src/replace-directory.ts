import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { syncDirectory } from '@env-cli/system';

import { makeIfMissing, refuseIfUnusable, refuseOpenPermissions } from './data-directory.ts';
import { identityFileName } from './directory-identity.ts';
import { DirectoryLock } from './directory-lock.ts';
import { isUnused, replacedPrefix, stagingName } from './restore-directory.ts';

/**
 * Replaces the state in a data directory, which can be the root of a volume. `fill` creates a data directory at the path that it gets.
 * Until it has succeeded, the old state is untouched. Resolves with the folder that keeps the old state, or null if there was none.
 *
 * Throws `DataDirectoryRefused`, for example while a member runs, and the errors of `fill`.
 */
export async function replaceDirectory(path: string, fill: (staging: string) => Promise<void>): Promise<string | null> {
  const absolute = resolve(path);
  const staging = join(absolute, stagingName);
  const lock = refuseIfUnusable(absolute, () => {
    makeIfMissing(absolute);
    refuseOpenPermissions(absolute);
    return DirectoryLock.take(absolute);
  });
  try {
    rmSync(staging, { recursive: true, force: true });
    await fill(staging);
    return refuseIfUnusable(absolute, () => {
      const old = partsOf(absolute);
      const replaced = old.length === 0 ? null : mkdtempSync(join(absolute, replacedPrefix));
      // After a crash between these steps, the directory has no identity. A member then refuses it.
      if (replaced !== null) move(old, absolute, replaced);
      move(partsOf(staging).toReversed(), staging, absolute);
      return replaced;
    });
  } finally {
    rmSync(staging, { recursive: true, force: true });
    lock.release();
  }
}

/** The identity comes first. */
function partsOf(path: string): string[] {
  return readdirSync(path)
    .filter((name) => !isUnused(name))
    .toSorted((a, b) => Number(b === identityFileName) - Number(a === identityFileName));
}

function move(names: readonly string[], from: string, to: string): void {
  for (const name of names) {
    renameSync(join(from, name), join(to, name));
    syncDirectory(to);
    syncDirectory(from);
  }
}
