import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { cachedTool } from './tool-cache.ts';

/**
 * Installs a package of conda-forge if it is missing, such as `consul=1.7.3`. Returns the directory of its programs, or the reason why it is
 * not available on this machine.
 */
export function condaPrograms(...requirements: readonly string[]): { readonly bin: string } | { readonly missing: string } {
  const name = requirements.join(' ');
  try {
    const prefix = cachedTool(name, ['conda'], (folder) => void installConda(folder, requirements));
    return { bin: join(prefix, 'bin') };
  } catch (error) {
    return { missing: `${name} could not be installed with micromamba: ${(error as Error).message.slice(-300)}` };
  }
}

/** Returns the directory of the programs. They contain the path `prefix`, so they cannot be moved. */
export function installConda(prefix: string, requirements: readonly string[]): string {
  const args = ['create', '--yes', '--quiet', '--prefix', prefix, '--channel', 'conda-forge', ...requirements];
  execFileSync('micromamba', args, { stdio: 'pipe' });
  return join(prefix, 'bin');
}
