import { type Finding, unknown } from '@env-cli/delivering';

import type { Kube } from '../kube/kube.ts';
import type { ObjectName } from '../kube/resource.ts';
import { partName } from '../stores/names.ts';
import { configMaps } from '../stores/resources.ts';
import { Obstacle } from './obstacle.ts';

const firstEpoch = 1;

function clusterReplaced(record: ObjectName): Finding {
  return unknown(
    'ClusterChanged',
    'The cluster has the state from before a restore, so nothing is delivered. Stop its members, and start the restored ones. ' +
      'To keep its state instead, create a backup of it and restore that. ' +
      `If the Store has followed a drill or another copy by mistake, remove the key restored from the ConfigMap ${record.name}.`,
  );
}

/** Records each restore in the ConfigMap of a Store before its values are delivered. Rejects if a later one is recorded. */
export async function admitEpoch(
  kube: Kube,
  store: ObjectName,
  { clusterId, epoch }: { readonly clusterId: string; readonly epoch: number },
): Promise<void> {
  const record = await kube.get(configMaps, partName(store, 'cluster'));
  const [recordedId, digits] = (record?.data?.['restored'] ?? '').split('-');
  const recorded = recordedId === clusterId ? Number(digits) : firstEpoch;
  if (epoch < recorded) throw new Obstacle(clusterReplaced(record!.metadata));
  if (record === null || epoch === recorded) return;
  const { resourceVersion } = record.metadata;
  await kube.patch(configMaps, record.metadata, { metadata: { resourceVersion }, data: { restored: `${clusterId}-${epoch}` } });
}
