import { type Plan, type PodFacts, votersAvailableMin } from '@env-cli/operating';

import type { Manifest } from '../../kube/kube.ts';
import type { ObjectName } from '../../kube/resource.ts';
import { labels, metadataOf, partName, ports, regionPort } from '../names.ts';
import type { RegionSpec, StoreSpec } from '../store-spec.ts';

/**
 * AKS Automatic refuses two Services with the same selector and port. Kubernetes gives this label to the only pod of each StatefulSet,
 * so existing pods need no restart for it.
 */
const everyMember = { 'apps.kubernetes.io/pod-index': '0' };

export function storeServices(
  store: ObjectName,
  { options }: Pick<StoreSpec, 'options'> = {},
  pods: readonly Pick<PodFacts, 'role' | 'ready'>[] = [],
): Manifest[] {
  const selector = { [labels.store]: store.name };
  const api = { name: 'api', port: ports.api, appProtocol: 'tls' };
  const peer = { name: 'peer', port: ports.peer, appProtocol: 'tls' };
  const httpPort = Number(/:(\d+)$/.exec(options?.['http.listen'] ?? '')?.[1] ?? 0);
  const scheme = options?.['http.plain_from_proxy'] === 'true' ? 'http' : 'https';
  const http = httpPort === 0 ? [] : [{ name: scheme, port: httpPort, appProtocol: scheme }];
  // Programs keep one address, whether or not the Store has readers.
  const readRole = pods.some(({ role, ready }) => role === 'reader' && ready) ? 'reader' : 'voter';
  return [
    // Members must find each other before they are ready.
    {
      metadata: metadataOf(store, store),
      spec: { selector, ports: [api, peer], clusterIP: 'None', publishNotReadyAddresses: true },
    },
    { metadata: metadataOf(store, partName(store, 'api')), spec: { selector: { ...selector, ...everyMember }, ports: [api] } },
    {
      metadata: metadataOf(store, partName(store, 'read')),
      spec: { selector: { ...selector, [labels.role]: readRole }, ports: [api, ...http] },
    },
  ];
}

/** The Service at which the other regions of a federation reach any ready member. */
export function regionService(store: ObjectName, { service = {} }: RegionSpec): Manifest {
  const { type = 'LoadBalancer', annotations, loadBalancerSourceRanges } = service;
  const port = { name: 'region', port: regionPort, appProtocol: 'tls' };
  return {
    metadata: { ...metadataOf(store, partName(store, 'region')), annotations },
    spec: { type, loadBalancerSourceRanges, selector: { [labels.store]: store.name }, ports: [port] },
  };
}

/** `maxUnavailable` would allow a second eviction while a pod is missing, because it counts only the StatefulSets of existing pods. */
export function storeBudget(store: ObjectName, plan: Plan): Manifest {
  const matchLabels = { [labels.store]: store.name, [labels.role]: 'voter' };
  return { metadata: metadataOf(store, store), spec: { minAvailable: votersAvailableMin(plan), selector: { matchLabels } } };
}
