import { formatCount } from '@env-cli/support';

import type { Facts } from './facts.ts';
import { type Check, formatMinute, notChecked, problem, warning } from './finding.ts';
import { formatMembers, reportedBy } from './member-warnings.ts';
import { detailsOf, seenStatuses } from './seen-members.ts';

export function* issuers(facts: Facts): Check {
  const details = detailsOf(yield* seenStatuses(facts));
  yield* reportedBy(facts, 'issuer-');
  const states = details.flatMap(({ memberId, issuers: own }) => own.map((state) => ({ ...state, memberId })));
  const names = new Set(states.map(({ name }) => name));
  for (const name of names) {
    const failed = states.filter((state) => state.name === name && state.problem !== '');
    const waiting = states.filter((state) => state.name === name && state.pending);
    if (failed[0] !== undefined) {
      const endMs = Math.min(...failed.map(({ keysEndTime }) => keysEndTime?.getTime() ?? 0));
      const end = failed.find(({ keysEndTime }) => keysEndTime?.getTime() === endMs)?.keysEndTime;
      const effect = end && end > facts.now ? `Its tokens are accepted until ${formatMinute(end)}.` : 'Its tokens are refused.';
      yield (end && end > facts.now ? warning : problem)(
        'issuer-unreachable',
        `${formatMembers(failed)}: The keys of ${name} cannot be loaded: ${failed[0].problem.replace(/\.$/, '')}. ${effect}`,
        'env-cli issuer list',
      );
    } else if (waiting.length > 0) {
      yield notChecked('issuer-slow', `${formatMembers(waiting)}: The issuer ${name} has not responded yet.`, 'env-cli doctor');
    }
  }
  return names.size === 0
    ? 'The members load keys from none.'
    : `The members have loaded the keys of ${formatCount(names.size, 'issuer')}.`;
}
