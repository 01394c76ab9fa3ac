import type { Objects } from '../objects.ts';

export const zoneLabel = 'topology.kubernetes.io/zone';

/** Registers `node-NUMBER`. Nodes 1, 2 and 3 are in `zone-a`, `zone-b` and `zone-c`, and node 4 is in `zone-a` again. */
export async function addNode(objects: Objects, number: number): Promise<void> {
  const name = `node-${number}`;
  const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', [zoneLabel]: `zone-${'abc'[(number - 1) % 3]}` };
  await objects.apply({ kind: 'Node', metadata: { name, labels } });
  await reportNode(objects, name, true);
}

/** Writes what a kubelet and the node controller report about a node. */
export async function reportNode(objects: Objects, name: string, isReachable: boolean): Promise<void> {
  const capacity = { cpu: '64', memory: '256Gi', 'ephemeral-storage': '1Ti', pods: '110' };
  const conditions = [{ type: 'Ready', status: isReachable ? 'True' : 'Unknown', lastTransitionTime: new Date().toISOString() }];
  await objects.patch('Node', name, { status: { capacity, allocatable: capacity, conditions } }, 'status');
  const taints = isReachable ? null : [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }];
  await objects.patch('Node', name, { spec: { taints } });
}
