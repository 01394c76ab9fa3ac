/** Installs the packages of tools/site, unless those of its lock file are already installed. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { once } from './stamps.mjs';

process.chdir(fileURLToPath(new URL('../site', import.meta.url)));

const lock = createHash('sha256').update(readFileSync('package-lock.json')).update(`${process.platform}-${process.arch}`);
await once('node_modules/.installed', lock, () => {
  process.stderr.write('setup: installing the packages of the site from npm\n');
  const args = ['ci', '--include=dev', '--ignore-scripts', '--prefer-offline', '--loglevel=error'];
  if (spawnSync('npm', args, { stdio: ['ignore', 2, 2], shell: process.platform === 'win32' }).status === 0) return;
  process.stderr.write('setup: the npm packages could not be installed; the message of npm is above\n');
  process.exit(1);
});
