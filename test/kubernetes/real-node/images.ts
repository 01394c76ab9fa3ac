import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { buildImageFiles, imageEnvironment, lastStageValue } from '../../deploy/containerfile.ts';
import { debianPrograms } from '../../support/debian-programs.ts';

export const sandboxImage = 'registry.example.com/sandbox:1';

/** The part of Debian's slim image that Node.js, the scripts of the operator and `kubectl cp` need. */
const basePackages = [
  ...'base-files dash coreutils findutils grep sed tar libc6 libgcc-s1 libstdc++6'.split(' '),
  ...'libacl1 libattr1 libgmp10 libpcre2-8-0 libselinux1'.split(' '),
];
const defaultPath = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Writes the image of deploy/Containerfile to `FOLDER/env-cli.tar`, with the tags of docs/kubernetes.md. */
export function writeProductImage(folder: string): void {
  const base = debianPrograms('image-base', basePackages);
  if ('missing' in base) throw new Error(base.missing);
  const root = join(folder, 'env-cli');
  execFileSync('cp', ['-a', base.root, root]);
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/root:/bin/sh\n');
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\n');
  writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n');
  buildImageFiles(root, (command) => execFileSync('chroot', [root, '/bin/sh', '-ec', command]));
  const variables = { ...imageEnvironment(), AWS_EC2_METADATA_DISABLED: 'true', METADATA_SERVER_DETECTION: 'none' };
  pack(
    root,
    ['0.6.0', '0.6.1'].map((tag) => `registry.example.com/env-cli/operator:${tag}`),
    {
      User: lastStageValue('USER'),
      Env: [defaultPath, ...Object.entries(variables).map((pair) => pair.join('='))],
      Entrypoint: JSON.parse(lastStageValue('ENTRYPOINT')),
      Volumes: { [lastStageValue('VOLUME')]: {} },
      StopSignal: lastStageValue('STOPSIGNAL'),
    },
  );
}

/** Writes `FOLDER/busybox.tar`, which is the application of the examples and the sandbox of each pod. */
export function writeBusyboxImage(folder: string, busybox: string): void {
  const root = join(folder, 'busybox');
  mkdirSync(join(root, 'bin'), { recursive: true });
  execFileSync('cp', [busybox, join(root, 'bin')]);
  for (const name of ['sh', 'sleep']) symlinkSync('busybox', join(root, 'bin', name));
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
