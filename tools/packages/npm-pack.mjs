/** Runs programs for the scripts that make packages. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Runs a program and returns its standard output. */
export function run(command, args, options = {}) {
  const { status, stdout, error } = spawnSync(command, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    ...options,
  });
  if (status === 0) return stdout;
  throw new Error(`${command} ${args.join(' ')} failed${error ? ` (${error.message})` : ''}\n${stdout ?? ''}`);
}

/** The line for a file that `sha256sum --check` reads in the folder of that file. */
export function checksumLine(path) {
  return `${createHash('sha256').update(readFileSync(path)).digest('hex')}  ${basename(path)}\n`;
}

/**
 * Packs a folder with the npm that runs this script. Returns the path of the tarball in `target`. Its checksum is in a file beside it.
 * Without `fileName`, npm chooses the name.
 */
export function packFolder(folder, target, fileName) {
  const npm = process.env['npm_execpath'];
  const args = ['pack', folder, '--pack-destination', folder, '--json', '--loglevel=error'];
  const packed = npm ? run(process.execPath, [npm, ...args]) : run('npm', args, { shell: process.platform === 'win32' });
  const [{ filename }] = Object.values(JSON.parse(packed));
  const path = join(target, fileName ?? filename);
  copyFileSync(join(folder, filename), path);
  rmSync(join(folder, filename));
  writeFileSync(`${path}.sha256`, checksumLine(path));
  return path;
}
