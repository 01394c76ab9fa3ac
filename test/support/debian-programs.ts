import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { cachedTool } from './tool-cache.ts';

const releaseFile = '/etc/debian_version';

/** Unpacks packages of Debian if they are missing. Returns their root directory, or why they are not available. */
export function debianPrograms(
  name: string,
  packages: readonly string[],
): { readonly root: string } | { readonly missing: string } {
  if (!existsSync(releaseFile)) return { missing: `the programs of ${name} are packages of Debian` };
  try {
    return { root: cachedTool(name, [readFileSync(releaseFile, 'utf8'), ...packages], (root) => unpack(root, packages)) };
  } catch (error) {
    return { missing: `${name} could not be unpacked: ${(error as Error).message.slice(-300)}` };
  }
}

function unpack(root: string, packages: readonly string[]): undefined {
  const downloads = join(root, 'downloads');
  mkdirSync(join(downloads, 'lists', 'partial'), { recursive: true });
  const apt = (...args: readonly string[]) => execFileSync('apt-get', args, { cwd: downloads, stdio: 'pipe' });
  try {
    apt('download', ...packages);
  } catch {
    // The system has no lists of packages, or old ones. Those of the system stay unchanged.
    const lists = ['-o', `Dir::State::Lists=${join(downloads, 'lists')}`];
    apt(...lists, 'update');
    apt(...lists, 'download', ...packages);
  }
  for (const file of readdirSync(downloads).filter((each) => each.endsWith('.deb')))
    execFileSync('dpkg', ['-x', join(downloads, file), root], { stdio: 'pipe' });
  rmSync(downloads, { recursive: true });
}
