import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

/** Writes the files of an image like that of deploy/Containerfile, without a registry: the package, this Node.js and BusyBox. */
export function writeImageFiles(root: string, busybox: string): void {
  const copy = (from: string, to: string): void => cpSync(from, join(root, to), { recursive: true, dereference: true });
  execFileSync(process.execPath, ['tools/packages/bundle-package.mjs']);
  for (const path of [
    'package.json',
    'apps/cli/bin',
    'apps/server/bin',
    'dist/lib',
    'dist/package.json',
    ...new Set(dependenciesOf('.')),
  ])
    copy(path, join('opt/env-cli', path));
  for (const library of execFileSync('ldd', [process.execPath], { encoding: 'utf8' }).match(/\/\S+/g) ?? [])
    copy(library, library);
  copy(process.execPath, 'usr/bin/node');
  copy(busybox, 'bin/busybox');
  for (const name of ['bin/sh', 'bin/sleep', 'usr/bin/env']) symlinkSync('/bin/busybox', join(root, name));
  symlinkSync('/opt/env-cli/apps/cli/bin/env-cli.js', join(root, 'usr/bin/env-cli'));
  symlinkSync('/opt/env-cli/apps/server/bin/env-cli-server.js', join(root, 'usr/bin/env-cli-server'));
  const data = join(root, 'var/lib/env-cli');
  mkdirSync(data, { recursive: true });
  chmodSync(data, 0o700);
  chownSync(data, 10_001, 10_001);
}

/** The settings of deploy/Containerfile, as options of `docker import`. */
export function imageSettings(): string[] {
  const lastStage = readFileSync('deploy/Containerfile', 'utf8')
    .split(/^FROM /m)
    .at(-1)!;
  return (lastStage.match(/^(USER|ENV|VOLUME|ENTRYPOINT) .*/gm) ?? []).map((line) => `--change=${line}`);
}

function dependenciesOf(folder: string): string[] {
  const { dependencies, optionalDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Record<
    string,
    object
  >;
  const folders = Object.keys({ ...dependencies, ...optionalDependencies }).map((name) => join('node_modules', name));
  return folders.filter((each) => existsSync(each)).flatMap((each) => [each, ...dependenciesOf(each)]);
}
