interface Named {
  readonly name?: string;
}

interface Container {
  readonly envFrom?: readonly { readonly secretRef?: Named }[];
  readonly env?: readonly { readonly valueFrom?: { readonly secretKeyRef?: Named } }[];
}

interface PodSpec {
  readonly containers?: readonly Container[];
  readonly initContainers?: readonly Container[];
  readonly volumes?: readonly {
    readonly secret?: { readonly secretName?: string };
    readonly projected?: { readonly sources?: readonly { readonly secret?: Named }[] };
  }[];
}

/** The fields of a Deployment, StatefulSet or DaemonSet that decide about restarts. */
export interface WorkloadManifest {
  readonly metadata: { readonly generation?: number };
  readonly spec: {
    readonly replicas?: number;
    readonly paused?: boolean;
    readonly updateStrategy?: { readonly type?: string; readonly rollingUpdate?: { readonly partition?: number } };
    readonly template: { readonly spec: PodSpec };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
    readonly desiredNumberScheduled?: number;
    readonly updatedNumberScheduled?: number;
    readonly numberAvailable?: number;
    readonly conditions?: readonly { readonly reason?: string }[];
  };
}

/** `idle`: a new template starts no pod, so the workload cannot show whether new content works. */
export type RolloutState = 'complete' | 'incomplete' | 'failed' | 'idle';

export function rolloutStateOf(workload: WorkloadManifest): RolloutState {
  const { spec, status = {} } = workload;
  const { wanted, updated, available, total, isObserved } = podsOf(workload);
  const replaced = wanted - (spec.updateStrategy?.rollingUpdate?.partition ?? 0);
  if (replaced <= 0 || spec.paused === true || spec.updateStrategy?.type === 'OnDelete') return 'idle';
  if (!isObserved) return 'incomplete';
  // While there are surplus pods, the available ones can be old.
  if (updated >= replaced && available >= wanted && total <= wanted) return 'complete';
  return status.conditions?.some(({ reason }) => reason === 'ProgressDeadlineExceeded') ? 'failed' : 'incomplete';
}

/** The number of pods that certainly run the newest template and are available, and the number that the workload needs. */
export function rolloutProgressOf(workload: WorkloadManifest): { readonly ready: number; readonly wanted: number } {
  const { wanted, updated, available, total, isObserved } = podsOf(workload);
  // Old pods are available too. They are gone when all pods are updated.
  return { ready: isObserved ? Math.max(0, Math.min(updated, available - (total - updated))) : 0, wanted };
}

interface Pods {
  readonly wanted: number;
  readonly updated: number;
  readonly available: number;
  readonly total: number;
  /** Until the controller has seen the newest template, the numbers describe an older one. */
  readonly isObserved: boolean;
}

/** A DaemonSet has other names for the numbers of its pods. */
function podsOf({ metadata, spec, status = {} }: WorkloadManifest): Pods {
  const wanted = spec.replicas ?? status.desiredNumberScheduled ?? 0;
  return {
    wanted,
    updated: status.updatedReplicas ?? status.updatedNumberScheduled ?? 0,
    available: status.availableReplicas ?? status.numberAvailable ?? 0,
    total: status.replicas ?? wanted,
    isObserved: status.observedGeneration === metadata.generation,
  };
}

/** The sorted names of the Secrets that a pod reads. */
export function secretsOf({ containers = [], initContainers = [], volumes = [] }: PodSpec): string[] {
  const all = [...initContainers, ...containers];
  const names = [
    ...all.flatMap(({ envFrom = [] }) => envFrom.map(({ secretRef }) => secretRef?.name)),
    ...all.flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name)),
    ...volumes.map(({ secret }) => secret?.secretName),
    ...volumes.flatMap(({ projected }) => projected?.sources?.map(({ secret }) => secret?.name)),
  ];
  return [...new Set(names)].filter((name) => name !== undefined).toSorted();
}
