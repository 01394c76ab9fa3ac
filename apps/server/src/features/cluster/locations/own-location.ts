import { zoneName } from '@env-cli/operating';
import { leaderRankLast, type MemberLocation } from '@env-cli/replica';

import type { OptionValues } from '../../../base/options/table.ts';

/**
 * The location that this member announces. It contains the rank, so that all members compare the same numbers. Leaders with
 * different lists would otherwise transfer leadership to each other without end.
 */
export function ownLocation(options: OptionValues): MemberLocation {
  const { 'location.region': region, 'location.zone': zone, 'location.leader_preference': preference } = options;
  const rank = preference.findIndex((preferred) => preferred === region || preferred === zoneName({ region, zone }));
  return { region, zone, leaderRank: rank < 0 ? leaderRankLast : rank };
}
