import type { ClusterStatus } from '@env-cli/client';

import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { formatSize } from '../../output/text.ts';

/** `env-cli cluster quota [SIZE]`. */
export async function quota(invocation: Invocation, quotaBytes: number | null): Promise<void> {
  const response = await withClient(invocation, async (client) => {
    if (quotaBytes !== null) return await client.cluster.setQuota(quotaBytes);
    const { header, stateBytes, quotaBytes: now } = await client.cluster.status();
    return { header, quotaBytes: now, stateBytes };
  });
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, formatQuota(response));
  if (quotaBytes !== null && response.stateBytes >= response.quotaBytes)
    await printMessage(
      invocation.io,
      "Warning: this quota is already full, so the cluster refuses writes of values. Raise it, or run 'env-cli cluster compact --older-than AGE'.",
    );
}

export function formatQuota({ stateBytes, quotaBytes }: Pick<ClusterStatus, 'stateBytes' | 'quotaBytes'>): string {
  const share = Math.floor((stateBytes / quotaBytes) * 100);
  return `The replicated state uses ${formatSize(stateBytes)} of its quota of ${formatSize(quotaBytes)} (${share} %).`;
}
