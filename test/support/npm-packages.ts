import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { cachedTool } from './tool-cache.ts';

/** Installs a package such as `azurite@3.37.0` if it is missing. Returns its folder `node_modules`, or throws. */
export function npmPackage(requirement: string): string {
  const home = cachedTool(requirement, ['npm'], (folder) => {
    const args = ['install', '--prefix', folder, '--no-audit', '--no-fund', '--ignore-scripts', requirement];
    execFileSync('npm', args, { stdio: 'pipe' });
  });
  return join(home, 'node_modules');
}
