import type { EnvCliError } from './error.ts';

/**
 * Whether a restore or a new cluster can be the cause of a refusal, which is then an outage and no revocation. `served` is the cluster
 * that last accepted the credential. A member names only the parts of its identity that can explain the refusal.
 */
export function isOfOtherHistory(
  { reason, details: { metadata } }: EnvCliError,
  served: { readonly clusterId: string; readonly epoch: number },
): boolean {
  if (reason !== 'TOKEN_REJECTED' && reason !== 'ACCESS_DENIED') return false;
  const { cluster_id: clusterId = served.clusterId, epoch = served.epoch } = metadata;
  return clusterId !== served.clusterId || Number(epoch) !== served.epoch;
}
