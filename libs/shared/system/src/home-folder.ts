import { lchownSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/**
 * Gives a new file or directory to the owner of its directory, if this process runs as root. `sudo -E` keeps the home of a user,
 * who could not use a private `~/.config` of root.
 */
export function inheritOwner(path: string): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = statSync(dirname(path));
  try {
    if (uid !== 0) lchownSync(path, uid, gid);
  } catch {
    // A network share, or a container without this capability, decides about the owner itself.
  }
}

/** Creates a private directory and its parents in a home, with {@link inheritOwner}. */
export function makeHomeFolder(path: string): void {
  const folder = resolve(path);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true) return;
  if (dirname(folder) !== folder) makeHomeFolder(dirname(folder));
  // With `recursive`, it is no error if another process was faster.
  if (mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined) inheritOwner(folder);
}
