import { problemOfObstacle } from './request-problems.ts';
import type { Rows } from './refusal-row.ts';

const closures = { applied: 'was applied', closed: 'was closed', failed: 'has failed' } as const;

function scopeText(scope: string): string {
  return scope === '' ? 'the whole namespace' : scope;
}

/** The refusals of protections and change requests. */
export const requestRows = {
  protected: {
    reason: 'PROTECTED',
    problem: ({ environment, scope }) =>
      `${environment} is protected${scope === environment ? '' : ` as a part of ${scopeText(scope)}`}, and changes only by an approved request`,
    metadata: ({ environment, scope }) => ({ environment, scope }),
  },
  'not-protected': {
    reason: 'NOT_PROTECTED',
    problem: ({ environment }) => `${environment} has no protection, so the request would have no approvers`,
    metadata: ({ environment }) => ({ environment }),
  },
  'too-few-approvers': {
    reason: 'TOO_FEW_APPROVERS',
    problem: ({ scope, principal, needed }) =>
      `a request of ${principal} needs ${needed} ${needed === 1 ? 'approval' : 'approvals'}, but the protection of ${scopeText(scope)} lists fewer other approvers`,
    metadata: ({ scope, needed }) => ({ scope, needed }),
  },
  'value-temporary': {
    reason: 'VALUE_TEMPORARY',
    problem: ({ environment, variable }) =>
      `${variable} in ${environment} is temporary, and would change without an approval. Wait for its end, set another value, or keep it with \`env-cli mark ${environment} ${variable} --expires never\``,
    namesNextStep: true,
    metadata: ({ environment, variable }) => ({ environment, variable }),
  },
  'protection-of-dependent': {
    reason: 'PROTECTION_INCOMPLETE',
    problem: ({ environment, source }) =>
      `${environment} takes values from ${source}, which would need fewer approvals. Protect both in one step, or remove the link`,
    namesNextStep: true,
    metadata: ({ environment, source }) => ({ environment, source }),
  },
  'protection-without-tls': {
    reason: 'PROTECTION_NEEDS_TLS',
    problem: () => 'without TLS, the cluster cannot tell an approver from an author. Use --self-approval, and play both parts',
    namesNextStep: true,
  },
  'request-not-found': {
    reason: 'REQUEST_NOT_FOUND',
    problem: ({ number }) => `request ${number} does not exist, or you cannot read all of its environments`,
    metadata: ({ number }) => ({ number }),
  },
  'request-closed': {
    reason: 'REQUEST_CLOSED',
    problem: ({ number, state }) => `request ${number} ${closures[state]}`,
    metadata: ({ number, state }) => ({ number, state }),
  },
  'request-outdated': {
    reason: 'REQUEST_OUTDATED',
    problem: ({ number, obstacle, ...place }) =>
      `request ${number} is outdated: ${problemOfObstacle({ ...place, code: obstacle })}`,
    metadata: ({ number, obstacle }) => ({ number, cause: obstacle }),
  },
  'not-approver': {
    reason: 'NOT_APPROVER',
    problem: ({ number, isAuthor, isProtected }) => {
      if (!isProtected) return `request ${number} needs no approval. It runs at its time`;
      return isAuthor
        ? `you are the author of request ${number}, so you cannot approve it`
        : `no protection of request ${number} lists you as an approver`;
    },
    namesNextStep: ({ isProtected }) => !isProtected,
    metadata: ({ number }) => ({ number }),
  },
} as const satisfies Partial<Rows>;
