import { spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';

import type { Tool } from '../grpc/tools.ts';
import { npmPackage } from '../../support/npm-packages.ts';

/** Finds the oldest supported major version of Node.js, or its first release, on the machine, or installs it. */
export function oldestNode(version: '20' | '20.0.0' = '20'): Tool {
  const paths = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'node'));
  for (const path of [process.env['npm_node_execpath'], ...paths]) {
    if (path !== undefined && hasVersion(path, version)) return { path };
  }
  const name = `node-${process.platform}-${process.arch}`;
  try {
    const path = join(npmPackage(`${name}@${version}`), name, 'bin', 'node');
    return hasVersion(path, version) ? { path } : { missing: `Node.js ${version} does not run on this machine` };
  } catch (error) {
    return { missing: `Node.js ${version} is missing and could not be installed: ${(error as Error).message}` };
  }
}

function hasVersion(path: string, version: string): boolean {
  const { error, stdout } = spawnSync(path, ['--version'], { encoding: 'utf8' });
  return error === undefined && `${stdout.trim()}.`.startsWith(`v${version}.`);
}
