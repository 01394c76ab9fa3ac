import type { ObjectName } from '../kube/resource.ts';
import type { Strings } from './store-spec.ts';

export const ports = { api: 7371, peer: 7381, metrics: 9090 } as const;
/** The port for the other regions of a federation. It is open only with `spec.region`. */
export const regionPort = 7361;

export const labels = {
  store: 'env-cli.io/store',
  member: 'env-cli.io/member',
  role: 'env-cli.io/role',
  /** On claims: `voter` or `reader`. */
  kind: 'env-cli.io/kind',
  /** On the pods of Jobs, in place of `store`, which selects members. */
  job: 'env-cli.io/job',
  task: 'env-cli.io/task',
  region: 'topology.kubernetes.io/region',
  zone: 'topology.kubernetes.io/zone',
} as const;

/** The name of an object that belongs to a Store. */
export function partName({ namespace, name }: ObjectName, part: string | number): ObjectName {
  return { namespace, name: `${name}-${part}` };
}

export function serviceHost({ namespace, name }: ObjectName): string {
  return `${name}.${namespace}.svc`;
}

export function memberHost(store: ObjectName, id: number): string {
  return `${store.name}-${id}-0.${serviceHost(store)}`;
}

export function memberAddress(store: ObjectName, id: number, port: keyof typeof ports): string {
  return `${memberHost(store, id)}:${ports[port]}`;
}

export function claimName({ namespace, name }: ObjectName, id: number): ObjectName {
  return { namespace, name: `data-${name}-${id}-0` };
}

export const annotations = {
  /** The hash of the manifest that the operator applied. */
  applied: 'env-cli.io/applied',
  revision: 'env-cli.io/revision',
  replace: 'env-cli.io/replace',
  keepUntil: 'env-cli.io/keep-until',
} as const;

/** The metadata of an object that belongs to a Store. It has no owner reference, so that it outlives the Store. */
export function metadataOf(
  store: ObjectName,
  { namespace, name }: ObjectName,
  more: Strings = {},
): { namespace: string; name: string; labels: Strings } {
  return { namespace, name, labels: { [labels.store]: store.name, ...more } };
}
