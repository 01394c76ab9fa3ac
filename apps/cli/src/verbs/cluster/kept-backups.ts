import type { ClusterStatus } from '@env-cli/client';

import { oneLine } from '../../output/text.ts';

/** The lines about the backups from before a raise of the feature level. Members with a shared place report the same one. */
export function formatKeptBackups(statuses: readonly Pick<ClusterStatus, 'memberId' | 'health'>[]): string[] {
  const all = statuses.flatMap(({ memberId, health }) => (health?.keptBackups ?? []).map((kept) => ({ kept, memberId })));
  const firstToEnd = all.toSorted((a, b) => a.kept.untilTime.getTime() - b.kept.untilTime.getTime());
  return firstToEnd
    .filter(({ kept }, at) => firstToEnd.findIndex((other) => other.kept.location === kept.location) === at)
    .flatMap(({ kept: { location, featureLevel, untilTime, command }, memberId }) => {
      const day = untilTime.toISOString().slice(0, 10);
      const where = oneLine(`Member ${memberId} keeps a backup of feature level ${featureLevel} until ${day}: ${location}`);
      const way = 'It is the way back to the earlier version, which loses all later changes (docs/guide/upgrading.md).';
      if (command === '') return [where, way];
      return [where, `${way} Stop the server, run this command there, and then install that version:`, `  ${oneLine(command)}`];
    });
}
