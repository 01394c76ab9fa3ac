import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import type { IPersistentVolumeClaimSpec, IPersistentVolumeClaimStatus } from 'kubernetes-models/v1';

import { keyOf, type KubeObject } from '../../../../../apps/operator/src/kube/resource.ts';
import type { Objects } from '../objects.ts';
import { zoneLabel } from './nodes.ts';

type Claim = KubeObject & { readonly spec: IPersistentVolumeClaimSpec; readonly status: IPersistentVolumeClaimStatus };

/** Adds the default class `standard`. Like a disk of a cloud, a volume stays in the zone of its first pod. */
export async function addStorageClass(objects: Objects): Promise<void> {
  await objects.apply({
    kind: 'StorageClass',
    metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'tests.env-cli.io/folders',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  });
}

/** Creates the volumes that the scheduler waits for, and confirms larger sizes. */
export async function provision(objects: Objects): Promise<void> {
  for (const { metadata, spec, status } of await objects.list<Claim>('PersistentVolumeClaim')) {
    const capacity = spec.resources?.requests;
    if (status.phase === 'Bound' && status.capacity?.['storage'] !== capacity?.['storage'])
      await objects.patch('PersistentVolumeClaim', keyOf(metadata), { status: { capacity } }, 'status');
    const node = metadata.annotations?.['volume.kubernetes.io/selected-node'];
    if (spec.volumeName !== undefined || node === undefined) continue;
    const zone = (await objects.get('Node', node))?.metadata.labels?.[zoneLabel];
    await objects.apply({
      kind: 'PersistentVolume',
      metadata: { name: `pvc-${metadata.uid}` },
      spec: {
        capacity,
        accessModes: spec.accessModes,
        storageClassName: spec.storageClassName,
        claimRef: { namespace: metadata.namespace, name: metadata.name, uid: metadata.uid },
        local: { path: await claimFolder(objects, keyOf(metadata)) },
        nodeAffinity: {
          required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zoneLabel, operator: 'In', values: [zone] }] }] },
        },
      },
    });
  }
}

export async function claimFolder(objects: Objects, key: string): Promise<string> {
  const claim = await objects.get('PersistentVolumeClaim', key);
  if (claim === null) throw new Error(`the claim ${key} does not exist`);
  const folder = join(objects.server.folder, 'claims', claim.metadata.uid);
  mkdirSync(folder, { recursive: true });
  return folder;
}
