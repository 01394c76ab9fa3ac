import { FederationReader } from '@env-cli/regions';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { StartRefused } from '../../base/options/exit-codes.ts';
import { every, type Service } from '../../base/services.ts';
import { type Member, MemberUnavailable } from '../../member/member.ts';
import { readAtStart } from '../../member/read-at-start.ts';

const checkIntervalMs = 1_000;
const readMsMax = 5_000;

/**
 * Refuses to run a member of a federation without the name of its region. It would serve copies as if they were current.
 * The check repeats, because a member can also receive the federation from its leader.
 */
export function regionNameCheck(member: Member, configured: string, onRefused: (error: unknown) => void): Service<() => void> {
  const reader = new FederationReader();
  let checkedIndex = -1;
  const nameIn = (tables: ReadTables): string => {
    checkedIndex = readProgress(tables).appliedIndex;
    return reader.read(tables)?.name ?? configured;
  };
  const check = async (isAtStart = false): Promise<void> => {
    if (member.view().appliedIndex === checkedIndex) return;
    const need = {
      freshness: { kind: 'any' },
      appliedIndex: 0,
      deadline: performance.now() + readMsMax,
      skipsStaged: true,
    } as const;
    const name = await (isAtStart ? readAtStart(member, nameIn) : member.read(need, nameIn));
    if (name === configured) return;
    throw new StartRefused(
      'options',
      `this cluster is the region ${name} of a federation, but distributed.region is ${configured || 'not set'}. ` +
        `Set --region ${name} with --region-ca, --region-cert and --region-key (docs/regions/federation.md)`,
    );
  };
  return {
    start: async () => {
      await check(true);
      return every(checkIntervalMs, () =>
        check().catch((error: unknown) => {
          if (!(error instanceof MemberUnavailable)) onRefused(error);
        }),
      );
    },
    stop: (stop) => stop(),
  };
}
