import type { ClusterStatus } from '@env-cli/client';

import { oneLine } from '../../output/text.ts';

/** One sentence for each group of members with the same Node.js. A member can occur twice. */
export function formatNodeVersions(statuses: readonly ClusterStatus[]): string[] {
  const groups = new Map<string, Set<number>>();
  for (const { memberId, nodeVersion, opensslVersion } of statuses.toSorted((a, b) => a.memberId - b.memberId)) {
    const versions = oneLine(`${nodeVersion}, OpenSSL ${opensslVersion}`);
    groups.set(versions, (groups.get(versions) ?? new Set<number>()).add(memberId));
  }
  return [...groups].map(
    ([versions, ids]) => `${ids.size === 1 ? 'Member' : 'Members'} ${[...ids].join(', ')}: Node.js ${versions}.`,
  );
}
