import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';

import type { Tool } from '../clients/tools.ts';

/** Finds the oldest supported major version of Node.js, or its first release, on the machine, or installs it once per clone. */
export function oldestNode(version: '20' | '20.0.0' = '20'): Tool {
  const paths = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'node'));
  for (const path of [process.env['npm_node_execpath'], ...paths]) {
    if (path !== undefined && hasVersion(path, version)) return { path };
  }
  const home = resolve('.cache', `node-${version}`);
  const name = `node-${process.platform}-${process.arch}`;
  const path = join(home, 'node_modules', name, 'bin', 'node');
  if (existsSync(path)) return { path };
  mkdirSync(home, { recursive: true });
  const args = ['install', '--prefix', home, '--no-audit', '--no-fund', '--no-save', `${name}@${version}`];
  const { status, stderr } = spawnSync('npm', args, { encoding: 'utf8' });
  return status === 0 && hasVersion(path, version)
    ? { path }
    : { missing: `Node.js ${version} is missing and could not be installed: ${stderr}` };
}

function hasVersion(path: string, version: string): boolean {
  const { error, stdout } = spawnSync(path, ['--version'], { encoding: 'utf8' });
  return error === undefined && `${stdout.trim()}.`.startsWith(`v${version}.`);
}
