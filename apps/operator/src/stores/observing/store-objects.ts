import { hasStatus } from '../../kube/kube-error.ts';
import type { Kube } from '../../kube/kube.ts';
import type { KubeObject, ObjectName } from '../../kube/resource.ts';
import { claimName, labels, partName } from '../names.ts';
import {
  type Claim,
  claims,
  type Conditioned,
  jobs,
  nodes,
  type Pod,
  pods,
  type StatefulSet,
  statefulSets,
} from '../resources.ts';
import type { Strings } from '../store-spec.ts';

/** The objects of a Store, by member id. They are read for each step, because a cache could show a deleted pod as ready. */
export interface StoreObjects {
  readonly sets: ReadonlyMap<number, StatefulSet>;
  readonly pods: ReadonlyMap<number, Pod>;
  readonly claims: ReadonlyMap<number, Claim>;
  /** Null if the pod has no node, or if the operator may not read it. */
  readonly nodes: ReadonlyMap<number, Conditioned | null>;
  readonly jobs: readonly Conditioned[];
}

export async function readObjects(kube: Kube, store: ObjectName): Promise<StoreObjects> {
  const selection = { namespace: store.namespace, labelSelector: `${labels.store}=${store.name}` };
  const [setList, podList, claimList, jobList] = await Promise.all([
    kube.list(statefulSets, selection),
    kube.list(pods, selection),
    kube.list(claims, selection),
    kube.list(jobs, selection),
  ]);
  const memberPods = byMember(podList, (id) => partName(store, `${id}-0`));
  return {
    sets: byMember(setList, (id) => partName(store, id)),
    pods: memberPods,
    claims: byMember(claimList, (id) => claimName(store, id)),
    nodes: new Map(await Promise.all([...memberPods].map(async ([id, pod]) => [id, await nodeOf(kube, pod)] as const))),
    jobs: jobList,
  };
}

/** The number of regions and zones of the nodes. Both are 0 if the operator may not read nodes. */
export interface NodeSpread {
  readonly regions: number;
  readonly zones: number;
}

export async function readNodeSpread(kube: Kube, nodeSelector: Strings = {}): Promise<NodeSpread> {
  const labelSelector = Object.entries(nodeSelector)
    .map((pair) => pair.join('='))
    .join(',');
  const selected = await kube.list(nodes, { namespace: '', labelSelector, metadataOnly: true }).catch(nullIfForbidden);
  const count = (label: string): number => new Set(selected?.flatMap(({ metadata }) => metadata.labels?.[label] ?? [])).size;
  return { regions: count(labels.region), zones: count(labels.zone) };
}

/** Ignores copies with the same labels and another name, such as a clone of a claim. */
function byMember<T extends KubeObject>(objects: readonly T[], nameOf: (id: number) => ObjectName): Map<number, T> {
  const entries = objects.map((object) => [Number(object.metadata.labels?.[labels.member]), object] as const);
  return new Map(entries.filter(([id, { metadata }]) => metadata.name === nameOf(id).name).toSorted(([a], [b]) => a - b));
}

async function nodeOf(kube: Kube, { spec }: Pod): Promise<Conditioned | null> {
  return spec.nodeName ? await kube.get(nodes, { namespace: '', name: spec.nodeName }).catch(nullIfForbidden) : null;
}

/** An operator with rights in single namespaces cannot read nodes. */
function nullIfForbidden(error: unknown): null {
  if (hasStatus(error, 403)) return null;
  throw error;
}
