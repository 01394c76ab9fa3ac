import { rolloutStateOf, type WorkloadManifest } from '@env-cli/delivering';
import type { Workload } from '@env-cli/provider-common';

/** The resources that run pods and can restart them. */
export type WorkloadResource = 'deployments' | 'statefulsets' | 'daemonsets';

/** A rollout does not wait for a workload that replaces no pod. */
const stateByRollout = { complete: 'healthy', idle: 'healthy', incomplete: 'progressing', failed: 'failed' } as const;

/** Compares the pods with those that the newest template needs, by the same rules as the operator. */
export function healthOf(workload: WorkloadManifest): Pick<Workload, 'state' | 'progress' | 'warning'> {
  return { state: stateByRollout[rolloutStateOf(workload)], progress: progressOf(workload), warning: warningOf(workload) };
}

function progressOf({ metadata, spec, status = {} }: WorkloadManifest): string {
  const wanted = spec.replicas ?? status.desiredNumberScheduled ?? 0;
  const updated = status.updatedReplicas ?? status.updatedNumberScheduled ?? 0;
  const available = status.availableReplicas ?? status.numberAvailable ?? 0;
  const total = status.replicas ?? wanted;
  // Until the controller has seen the newest template, the numbers describe an older one.
  const isObserved = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  // Old pods are available too. They are gone when all pods are updated.
  const ready = isObserved ? Math.max(0, Math.min(updated, available - (total - updated))) : 0;
  return `${ready} of ${wanted} pods are ready`;
}

function warningOf({ spec: { paused, updateStrategy } }: WorkloadManifest): string {
  if (paused === true) return 'it is paused: its pods restart when you resume it';
  if (updateStrategy?.type === 'OnDelete') return 'only in new pods: delete the others';
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0;
  return partition === 0 ? '' : `the pods below the partition ${partition} do not restart`;
}
