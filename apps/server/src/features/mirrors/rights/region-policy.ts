import type { ReadTables } from '@env-cli/keyspace';
import { type MirrorDefinition, placementOfMirror } from '@env-cli/mirroring';
import { FederationReader, isHead } from '@env-cli/regions';
import { RegionPolicy } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';

/** The prefix is wrong only for a mirror that follows the home of its placement. */
const followHome = { setting: 'follow_home' };

export const wireRegionPolicies = { copies: RegionPolicy.COPIES, 'follow-home': RegionPolicy.FOLLOW_HOME } as const;

/** Converts the policy of a request. Without one, a mirror keeps its policy. */
export function regionPolicyOf(policy: RegionPolicy, current: MirrorDefinition | null): Pick<MirrorDefinition, 'regions'> {
  if (policy === RegionPolicy.UNSPECIFIED) return current?.regions === undefined ? {} : { regions: current.regions };
  if (current !== null && (current.regions === 'follow-home') !== (policy === RegionPolicy.FOLLOW_HOME)) {
    const problem = 'cannot change to or from follow-home, because the mirror would no longer own its keys';
    throw invalid('mirror.regions', `${problem}: delete the mirror and create another`);
  }
  if (policy === RegionPolicy.HOME) return {};
  if (policy === RegionPolicy.COPIES) return { regions: 'copies' };
  if (policy === RegionPolicy.FOLLOW_HOME) return { regions: 'follow-home' };
  throw invalid('mirror.regions', 'must be REGION_POLICY_HOME, REGION_POLICY_COPIES or REGION_POLICY_FOLLOW_HOME');
}

/** A mirror follows the home of one placement, because the epochs of different placements have no order. */
export function requireFollowedPlacement(
  tables: ReadTables,
  namespace: string,
  { wanted, current }: { readonly wanted: MirrorDefinition; readonly current: MirrorDefinition | null },
): void {
  if (wanted.regions !== 'follow-home' || wanted.prefix === current?.prefix) return;
  const federation = new FederationReader().read(tables);
  const [after, before] = [wanted, current].map(
    (definition) => federation && definition && placementOfMirror({ namespace, definition }, federation)?.placement,
  );
  if (!after || (current === null && after.settings.isRemoved))
    throw invalid(
      'mirror.prefix',
      'must start with the prefix of a placement to follow its home: see `env-cli placement list`',
      followHome,
    );
  if (isHead(after))
    throw invalid(
      'mirror.prefix',
      `selects several slots of ${after.prefix}, which have their own homes: add a segment with its /, or create a mirror without --follow-home in each region`,
      followHome,
    );
  if (current !== null && after.id !== before?.id)
    throw invalid('mirror.prefix', 'must stay in the placement whose home the mirror follows: create another mirror', followHome);
}
