import { rolloutProgressOf, rolloutStateOf, type WorkloadManifest } from '@env-cli/delivering';
import type { Workload } from '@env-cli/provider-common';

/** The resources that run pods and can restart them. */
export type WorkloadResource = 'deployments' | 'statefulsets' | 'daemonsets';

/** A rollout does not wait for a workload that replaces no pod. */
const stateByRollout = { complete: 'healthy', idle: 'healthy', incomplete: 'progressing', failed: 'failed' } as const;

/** Compares the pods with those that the newest template needs, by the same rules as the operator. */
export function healthOf(workload: WorkloadManifest): Pick<Workload, 'state' | 'progress' | 'warning'> {
  const { ready, wanted } = rolloutProgressOf(workload);
  return {
    state: stateByRollout[rolloutStateOf(workload)],
    progress: `${ready} of ${wanted} pods are ready`,
    warning: warningOf(workload),
  };
}

function warningOf({ spec: { paused, updateStrategy } }: WorkloadManifest): string {
  if (paused === true) return 'it is paused: its pods restart when you resume it';
  if (updateStrategy?.type === 'OnDelete') return 'only in new pods: delete the others';
  const partition = updateStrategy?.rollingUpdate?.partition ?? 0;
  return partition === 0 ? '' : `the pods below the partition ${partition} do not restart`;
}
