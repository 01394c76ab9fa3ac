import { checkValue, type Obstacle, type Revert, revertsIn } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { resolvedTextOf } from '../../../calls/secrets/secrets.ts';
import { previewOf, withChecks } from '../../../calls/writes/checked-proposals.ts';
import { matchesPattern } from '../../../calls/writes/patterns.ts';
import type { Proposal } from '../../../member/member.ts';

/** The values of one write return together. Each write needs one preview, and a second one under a schema. */
const previewsMax = 16;

interface Place {
  readonly namespace: string;
  readonly environment: string;
}

export function revertsAt(tables: ReadTables, { namespace, environment }: Place): readonly Revert[] {
  const [found] = revertsIn(tables, { namespace, scope: environment });
  return found?.reverts ?? [];
}

/** Tries the next returns of an environment in their order. Returns the obstacle of each one that it has tried, or null, by variable. */
export function forecastReturns(
  { tables: present, secrets }: Pick<Snapshot, 'tables' | 'secrets'>,
  place: Place,
): ReadonlyMap<string, Obstacle | null> {
  const { namespace, environment } = place;
  const first: Proposal = internalProposal({ kind: 'revert', environment, checks: [] }, { principal: 'forecast', namespace });
  const obstacles = new Map<string, Obstacle | null>();
  let [tables, proposal] = [present, first];
  for (let previews = 0; previews < previewsMax; previews++) {
    // This includes those with a stored obstacle, because a write can have removed it.
    const open = revertsAt(tables, place).filter(({ variable }) => !obstacles.has(variable));
    if (open.length === 0) break;
    const stampMs = Math.min(...open.map(({ dueMs }) => dueMs));
    const preview = previewOf(tables, proposal, { isAtCopy: false, stampMs });
    if (preview.missingChecks.length > 0) {
      const checks = preview.missingChecks.map(({ id, rule, environment: holder, variable }) => ({
        id,
        result: checkValue(rule, resolvedTextOf(secrets, { namespace, environment: holder }, variable), matchesPattern),
      }));
      proposal = withChecks(proposal, checks);
      continue;
    }
    [tables, proposal] = [preview.tables, first];
    const left = new Map(revertsAt(tables, place).map((each) => [each.variable, each]));
    for (const { variable, dueMs } of open) {
      const after = left.get(variable);
      if (after?.dueMs !== dueMs) obstacles.set(variable, after?.obstacle ?? null);
    }
  }
  return obstacles;
}
