import { defaultLimits, limitsOf } from '@env-cli/environments';

import type { Cluster } from '../cluster.ts';

/** Each cluster counts this many bytes more than it has, so the smallest quota is always reached. */
export const ballastBytes = 16 * 1024 * 1024;

export function setQuota(cluster: Cluster, state: 'reached' | 'free'): void {
  const quotaBytes = state === 'reached' ? ballastBytes : defaultLimits.quotaBytes;
  if (limitsOf(cluster.first.tables).quotaBytes !== quotaBytes) cluster.commit({ kind: 'set-quota', quotaBytes });
}
