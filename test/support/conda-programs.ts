import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

/** The directory for programs from conda-forge. They are installed once per clone, and Git ignores them. */
const cache = resolve('.cache', 'conda');

/**
 * Installs a package of conda-forge if it is missing, such as `consul=1.7.3`. Returns the directory of its programs, or the reason why it is
 * not available on this machine. Concurrent installations are harmless.
 */
export function condaPrograms(...requirements: readonly string[]): { readonly bin: string } | { readonly missing: string } {
  const requirement = requirements.join(' ');
  const home = join(cache, requirement.replaceAll(/[^a-z0-9.]+/g, '-'));
  if (existsSync(home)) return { bin: join(home, 'bin') };
  if (spawnSync('micromamba', ['--version'], { stdio: 'ignore' }).status !== 0) return { missing: 'micromamba is not installed' };
  mkdirSync(cache, { recursive: true });
  // Install it in a temporary directory and rename that, so that an existing directory is always complete.
  const aside = mkdtempSync(join(cache, 'making-'));
  try {
    execFileSync('micromamba', ['create', '--yes', '--quiet', '--prefix', aside, '--channel', 'conda-forge', ...requirements], {
      stdio: 'pipe',
    });
    if (!existsSync(home)) renameSync(aside, home);
    return { bin: join(home, 'bin') };
  } catch (error) {
    return { missing: `${requirement} could not be installed: ${(error as Error).message.slice(-300)}` };
  } finally {
    rmSync(aside, { recursive: true, force: true });
  }
}
