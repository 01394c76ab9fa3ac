import { subjectProblem } from '@env-cli/access';
import { blockCommandOf } from '@env-cli/doctor';

import type { CallerRights } from '../../../calls/rights/caller-rights.ts';
import { forCluster } from '../../../calls/rights/demand.ts';
import type { CallerRow } from './caller-rows.ts';

/** `requester` can be an administrator through a group, which the rules alone do not show. */
export function isBlockable(name: string, requester: CallerRights): boolean {
  if (subjectProblem(name) !== null || name === requester.identity.principal) return false;
  const { isBlocked, granted } = requester.of(name);
  return !isBlocked && !granted.allowsCluster('administer');
}

/** Sentences for the alarm `space-low` about the caller that has added the most. Only administrators get any. */
export function spaceAdvice(rows: readonly CallerRow[], requester: CallerRights): string[] {
  if (!requester.allowsAll(() => forCluster('administer'))) return [];
  const [first] = rows.filter(({ heavyIn }) => heavyIn.includes('space')).toSorted((a, b) => Number(b.addedBytes - a.addedBytes));
  if (first === undefined) return [];
  const command = blockCommandOf({ name: first.name, blockable: isBlockable(first.name, requester) });
  return [
    `The caller ${first.name} has lately added the most.`,
    ...(command === null ? [] : [`To refuse all of its calls, run '${command}'.`]),
  ];
}
