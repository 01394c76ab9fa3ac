import type { LinkFailure } from '../links/link-failure.ts';
import type { PolicySet } from '../policies/policy-set.ts';
import type { ChangeCause } from './change-cause.ts';

export type ChangeRule = 'size' | 'links' | 'schema' | 'protection';

/** What happens to a change that breaks a rule. A frozen environment keeps its values, and the rest of the command succeeds. */
export type Treatment = 'refuse' | 'freeze' | 'exempt';

/**
 * The rules for all changes of environments. A new rule or cause does not compile until it has all treatments.
 * Some cells are not read, because the code has no alternative. The test of this file compares each cell with the state machine.
 */
export const treatments = {
  write: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'refuse' },
  import: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'refuse' },
  emergency: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'exempt' },
  request: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'exempt' },
  revert: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'exempt' },
  // The rule for links lets a protected environment have only sources that need as many approvals.
  dependent: { size: 'refuse', links: 'refuse', schema: 'refuse', protection: 'exempt' },
  propagation: { size: 'freeze', links: 'freeze', schema: 'freeze', protection: 'exempt' },
  // The region that accepted the write has applied its rules. A refusal would block all later changes from that region.
  copy: { size: 'exempt', links: 'exempt', schema: 'exempt', protection: 'exempt' },
  merge: { size: 'exempt', links: 'exempt', schema: 'exempt', protection: 'exempt' },
} as const satisfies Readonly<Record<ChangeCause, Readonly<Record<ChangeRule, Treatment>>>>;

/** The causes that are exempt from all rules. */
export type UncheckedCause = {
  [Cause in ChangeCause]: (typeof treatments)[Cause][ChangeRule] extends 'exempt' ? Cause : never;
}[ChangeCause];

export function applies(rule: ChangeRule, cause: ChangeCause): boolean {
  return treatments[cause][rule] !== 'exempt';
}

export function refuses(rule: ChangeRule, cause: ChangeCause): boolean {
  return treatments[cause][rule] === 'refuse';
}

/** The rule that an environment broke while it was resolved. */
export function ruleOfFailure({ code }: LinkFailure): ChangeRule {
  if (code === 'schema-violation') return 'schema';
  return code === 'link-limit' ? 'size' : 'links';
}

/** Whether a policy applies to an environment. Only the path for links checks policies. */
export function isUnderPolicy(policies: PolicySet, namespace: string, name: string): boolean {
  return !policies.isEmpty && policies.covering(namespace, name).length > 0;
}
