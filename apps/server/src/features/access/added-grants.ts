import { type AccessEdit, type AccessRules, type GrantInput, rulesAfter } from '@env-cli/access';

import { invalid } from '../../calls/errors/refusal.ts';

const endOf = ({ untilMs }: GrantInput): number => untilMs || Infinity;
const hasTargetsOf = (one: GrantInput, other: GrantInput): boolean =>
  other.targets.every((target) => one.targets.includes(target));

/**
 * Makes sure that a new grant takes nothing from a present one with the same subject, role and scope, which it would replace. Returns
 * the same array if none would. Throws `Refused` if one grant cannot hold both.
 */
export function addedToPresentGrants(rules: AccessRules, edits: readonly AccessEdit[], field: string): readonly AccessEdit[] {
  const revocations = edits.filter(({ kind }) => kind === 'revoke');
  const present = (revocations.length > 0 ? rulesAfter(rules, revocations) : rules).grantsAt(Date.now());
  const added = edits.map((edit, at): AccessEdit => {
    if (edit.kind !== 'give') return edit;
    const { grant } = edit;
    const before = present.find((each) =>
      (['subject', 'role', 'namespace', 'names'] as const).every((key) => each[key] === grant[key]),
    );
    if (before === undefined || (endOf(grant) >= endOf(before) && hasTargetsOf(grant, before))) return edit;
    if (endOf(grant) !== endOf(before) && !(endOf(grant) < endOf(before) && hasTargetsOf(before, grant)))
      throw invalid(
        `${field}[${at}]`,
        'differs from the present grant both in its end and in its targets. Revoke that one first',
      );
    const targets = [...new Set([...before.targets, ...grant.targets])].toSorted();
    return { kind: 'give', grant: { ...grant, untilMs: before.untilMs, targets } };
  });
  return added.every((edit, at) => edit === edits[at]) ? edits : added;
}
