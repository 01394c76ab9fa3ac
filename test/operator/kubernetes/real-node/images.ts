import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { nextPatchOf } from '../../../../tools/setup/version.ts';
import { version } from '../../../manual/readme/installation.ts';

export const sandboxImage = 'registry.example.com/sandbox:1';
export const upgradeTag: string = nextPatchOf(version);
/** The tags of docs/platforms/kubernetes.md. */
export const productImages: readonly string[] = [version, upgradeTag].map(
  (tag) => `registry.example.com/env-cli/operator:${tag}`,
);

const defaultPath = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Writes `FOLDER/busybox.tar`, which is the application of the examples and the sandbox of each pod. */
export function writeBusyboxImage(folder: string, busybox: string): void {
  const root = join(folder, 'busybox');
  for (const path of ['bin', 'var/www']) mkdirSync(join(root, path), { recursive: true });
  execFileSync('cp', [busybox, join(root, 'bin')]);
  for (const name of ['httpd', 'nc', 'sh', 'sleep']) symlinkSync('busybox', join(root, 'bin', name));
  pack(root, ['busybox:1.37', sandboxImage], { Env: [defaultPath], Cmd: ['sleep', '86400'] });
}

/** Replaces a root directory by an archive in the format of `docker save`, with one layer. */
function pack(root: string, tags: readonly string[], config: object): void {
  const parts = `${root}.parts`;
  mkdirSync(parts);
  execFileSync('tar', ['--numeric-owner', '-cf', join(parts, 'layer.tar'), '-C', root, '.']);
  const hash = execFileSync('sha256sum', [join(parts, 'layer.tar')], { encoding: 'utf8' }).split(' ')[0]!;
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash}`] };
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  writeFileSync(join(parts, 'config.json'), JSON.stringify({ os: 'linux', architecture, config, rootfs }));
  writeFileSync(join(parts, 'manifest.json'), JSON.stringify([{ Config: 'config.json', RepoTags: tags, Layers: ['layer.tar'] }]));
  execFileSync('tar', ['-cf', `${root}.tar`, '-C', parts, 'manifest.json', 'config.json', 'layer.tar']);
  for (const path of [root, parts]) rmSync(path, { recursive: true });
}
