import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';

import type { IVolume, IVolumeProjection } from 'kubernetes-models/v1';

import type { Objects } from '../objects.ts';
import { fieldOf, type Pod } from './pod.ts';
import { claimFolder } from './provisioner.ts';
import { dataOf } from './sources.ts';

interface ProjectedFile {
  readonly path: string;
  readonly content: Buffer | string;
  readonly mode?: number | undefined;
}

/** The volumes of one pod, with the owners and modes that a kubelet gives them. */
export class Volumes {
  /** The folder of each volume, by its name. */
  readonly folders: Map<string, string> = new Map();
  readonly #objects: Objects;
  #pod: Pod;
  readonly #home: string;
  readonly #written = new Map<string, string>();
  readonly #tokens = new Map<string | undefined, string>();

  constructor(objects: Objects, pod: Pod, home: string) {
    this.#objects = objects;
    this.#pod = pod;
    this.#home = home;
  }

  /** Creates missing volumes and updates projected files, also with the present labels of the pod. */
  async refresh(metadata: Pod['metadata'] = this.#pod.metadata): Promise<void> {
    this.#pod = { ...this.#pod, metadata };
    for (const volume of this.#pod.spec.volumes ?? []) {
      if (!this.folders.has(volume.name)) this.folders.set(volume.name, await this.#create(volume));
      if (!volume.persistentVolumeClaim && !volume.emptyDir && !volume.ephemeral) await this.#project(volume);
    }
  }

  async #create({ name, emptyDir, ephemeral, persistentVolumeClaim }: IVolume): Promise<string> {
    const { metadata, spec } = this.#pod;
    const claim = ephemeral ? { claimName: `${metadata.name}-${name}`, readOnly: false } : persistentVolumeClaim;
    const folder = claim ? await claimFolder(this.#objects, `${metadata.namespace}/${claim.claimName}`) : join(this.#home, name);
    mkdirSync(folder, { recursive: true });
    if (emptyDir) chmodSync(folder, 0o777);
    const { fsGroup, fsGroupChangePolicy } = spec.securityContext ?? {};
    const { gid, mode } = lstatSync(folder);
    const isKept =
      claim?.readOnly === true || (fsGroupChangePolicy === 'OnRootMismatch' && gid === fsGroup && (mode & 0o2770) === 0o2770);
    if (!isKept) giveToGroup(folder, fsGroup, 0o660);
    return folder;
  }

  /** Replaces all files at once, by the link `..data`. */
  async #project({ name, secret, configMap, downwardAPI, projected }: IVolume): Promise<void> {
    const settings = secret ?? configMap ?? downwardAPI ?? projected;
    if (settings === undefined) throw new Error(`the test kubelet does not support the type of the volume ${name}`);
    const single = { secret: secret && { ...secret, name: secret.secretName }, configMap, downwardAPI } as IVolumeProjection;
    const files = (await Promise.all((projected?.sources ?? [single]).map((source) => this.#filesOf(source)))).flat();
    if (this.#written.get(name) === JSON.stringify(files)) return;
    this.#written.set(name, JSON.stringify(files));
    const folder = this.folders.get(name)!;
    const version = mkdtempSync(join(folder, '..version-'));
    chmodSync(version, 0o755);
    for (const { path, content, mode } of files) {
      mkdirSync(dirname(join(version, path)), { recursive: true });
      writeFileSync(join(version, path), content);
      chmodSync(join(version, path), mode ?? settings.defaultMode!);
    }
    giveToGroup(version, this.#pod.spec.securityContext?.fsGroup, 0o440);
    const entries = readdirSync(version);
    link(folder, '..data', basename(version));
    for (const entry of entries) link(folder, entry, join('..data', entry));
    for (const entry of readdirSync(folder)) if (!entry.startsWith('..') && !entries.includes(entry)) rmSync(join(folder, entry));
  }

  async #filesOf({ secret, configMap, downwardAPI, serviceAccountToken }: IVolumeProjection): Promise<ProjectedFile[]> {
    const pod = this.#pod;
    if (downwardAPI)
      return (downwardAPI.items ?? []).map(({ path, mode, fieldRef }) => ({
        path,
        mode,
        content: fieldOf(pod, fieldRef!.fieldPath),
      }));
    if (serviceAccountToken) {
      const { path, audience } = serviceAccountToken;
      const account = `${pod.metadata.namespace}/${pod.spec.serviceAccountName}`;
      if (!this.#tokens.has(audience)) this.#tokens.set(audience, await this.#objects.token(account, audience ? [audience] : []));
      return [{ path, content: this.#tokens.get(audience)! }];
    }
    const { items, ...source } = (secret ?? configMap)!;
    const data = await dataOf(
      this.#objects,
      pod,
      { kind: secret ? 'Secret' : 'ConfigMap', ...source },
      items?.map(({ key }) => key),
    );
    if (items === undefined) return [...data].map(([path, content]) => ({ path, content }));
    return items.filter(({ key }) => data.has(key)).map(({ key, path, mode }) => ({ path, mode, content: data.get(key)! }));
  }
}

function link(folder: string, name: string, target: string): void {
  symlinkSync(target, join(folder, '..link'));
  renameSync(join(folder, '..link'), join(folder, name));
}

function giveToGroup(folder: string, group: number | undefined, addedMode: number): void {
  if (group === undefined) return;
  for (const entry of ['.', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })]) {
    const path = join(folder, entry);
    const found = lstatSync(path);
    if (found.isSymbolicLink()) continue;
    chownSync(path, found.uid, group);
    chmodSync(path, found.mode | addedMode | (found.isDirectory() ? 0o2110 : 0));
  }
}
