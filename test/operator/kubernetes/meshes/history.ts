import type { Objects } from '../support/objects.ts';
import { type Backend, type Moment, type PodState, withoutRoute } from './traffic.ts';

type Strings = Readonly<Record<string, string>>;

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly labels: Strings;
    readonly annotations?: Strings;
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
  };
  readonly spec: {
    readonly serviceAccountName?: string;
    readonly containers: readonly [
      {
        readonly envFrom: readonly [{ readonly secretRef: { readonly name: string } }];
        readonly readinessProbe?: object;
        readonly lifecycle?: { readonly preStop: { readonly sleep: { readonly seconds: number } } };
      },
    ];
  };
  /** The message has the value of LOG_LEVEL with which the pod started. */
  readonly status: { readonly phase: string; readonly message?: string; readonly podIP?: string };
}

interface Chain {
  readonly StartNode: string;
  readonly Nodes: Readonly<
    Record<string, { readonly Splits?: { Weight: number; NextNode: string }[]; readonly Resolver: { Target: string } }>
  >;
  readonly Targets: Readonly<Record<string, { readonly Service: string }>>;
}

interface Named<Spec> {
  readonly metadata: { readonly name: string };
  readonly spec: Spec;
}

/** The specs of the kinds that decide where requests go, by their collections. */
interface Collections {
  'api/v1/pods': Pod;
  'api/v1/services': Named<{ selector: Strings }>;
  /** The events outside of Kubernetes, in their order: `wait-…`, and `consul-…` with the discovery chain after a command. */
  'api/v1/configmaps': { metadata: { name: string; resourceVersion: string }; data?: { chain?: string } };
  'apis/env-cli.io/v1/environments': Named<{ variables: [{ value: string }] }>;
  'apis/networking.istio.io/v1/virtualservices': Named<{
    http: [{ route: { destination: { host: string }; weight: number }[] }];
  }>;
  'apis/gateway.networking.k8s.io/v1/httproutes': Named<{ rules: [{ backendRefs: { name: string; weight: number }[] }] }>;
}

export async function revisionOf(kube: Objects): Promise<number> {
  return Number(
    (await kube.server.call<{ metadata: { resourceVersion: string } }>('GET', '/api/v1/namespaces'))!.metadata.resourceVersion,
  );
}

/** The namespace at each revision from `first` until now. The API server must keep its history. */
export async function historyOf(kube: Objects, namespace: string, first: number): Promise<Moment[]> {
  const history: Moment[] = [];
  for (let revision = first, last = await revisionOf(kube); revision <= last; revision++)
    history.push(await momentOf(kube, namespace, revision));
  return history;
}

async function momentOf(kube: Objects, namespace: string, revision: number): Promise<Moment> {
  const list = async <Path extends keyof Collections>(path: Path): Promise<Collections[Path][]> => {
    const url = `/${path.replace(/\w+$/, `namespaces/${namespace}/$&`)}?resourceVersion=${revision}&resourceVersionMatch=Exact`;
    return (await kube.server.call<{ items: Collections[Path][] }>('GET', url))!.items;
  };
  const [pods, services, events, environments, [istio], [linkerd]] = await Promise.all([
    list('api/v1/pods'),
    list('api/v1/services'),
    list('api/v1/configmaps'),
    list('apis/env-cli.io/v1/environments'),
    list('apis/networking.istio.io/v1/virtualservices'),
    list('apis/gateway.networking.k8s.io/v1/httproutes'),
  ]);
  const chain = events
    .toSorted((one, other) => Number(one.metadata.resourceVersion) - Number(other.metadata.resourceVersion))
    .findLast(({ data }) => data?.chain !== undefined)?.data!.chain;
  return {
    pods: pods.map(stateOf),
    services: new Map(services.map(({ metadata, spec }) => [metadata.name, spec.selector])),
    route:
      istio?.spec.http[0].route.map(({ destination, weight }) => ({ service: destination.host, percent: weight })) ??
      linkerd?.spec.rules[0].backendRefs.map(({ name, weight }) => ({ service: name, percent: weight })) ??
      (chain === undefined ? withoutRoute : splitsOf((JSON.parse(chain) as { Chain: Chain }).Chain)),
    waitCount: events.filter(({ metadata }) => metadata.name.startsWith('wait-')).length,
    isPromoted: environments.some(({ metadata, spec }) => metadata.name === 'payments' && spec.variables[0].value === 'debug'),
  };
}

function stateOf({ metadata, spec, status }: Pod): PodState {
  const [{ readinessProbe, lifecycle }] = spec.containers;
  const isInjected = metadata.annotations?.['consul.hashicorp.com/connect-inject'] === 'true';
  return {
    name: metadata.name,
    labels: metadata.labels,
    isNew: status.message === 'debug',
    isReady: status.phase === 'Running',
    hasProbe: readinessProbe !== undefined,
    drainSeconds: lifecycle?.preStop.sleep.seconds ?? 0,
    // With ACLs, a pod can only register the service that has the name of its account.
    consulService: isInjected ? (spec.serviceAccountName ?? 'default') : null,
  };
}

function splitsOf({ StartNode, Nodes, Targets }: Chain): Backend[] {
  const splits = Nodes[StartNode]!.Splits ?? [{ Weight: 100, NextNode: StartNode }];
  return splits.map(({ Weight, NextNode }) => ({ service: Targets[Nodes[NextNode]!.Resolver.Target]!.Service, percent: Weight }));
}
