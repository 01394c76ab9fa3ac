import type { ChangeRequest, RequestTarget } from '@env-cli/client';

import { formatCount, formatTime, oneLine } from '../output/text.ts';

const actionNames: Readonly<Record<string, string>> = {
  restore: 'rollback',
  'set-parents': 'parents',
  'link-grants': 'link grants',
};

const formatTarget = ({ environment, actions, variables, variableCount }: RequestTarget): string => {
  const more = variableCount > variables.length ? ` and ${variableCount - variables.length} more` : '';
  const last = actions.findLast((action) => ['create', 'set', 'unset', 'replace'].includes(action));
  const words = actions.map((action) =>
    action === last ? `${action} ${variables.join(', ')}${more}`.trimEnd() : (actionNames[action] ?? action),
  );
  return `${environment}: ${words.join(' and ')}`;
};

/** `payments/prod: set POOL_SIZE`. */
export function formatTargets({ targets }: ChangeRequest): string {
  return targets
    .filter(({ actions }) => actions.length > 0)
    .map(formatTarget)
    .join('; ');
}

/** One sentence about the state of a request. */
export function formatState(request: ChangeRequest): string {
  const { number, state, approvalsMissing, approvers, runTime, revision, problem, closedBy } = request;
  const time = runTime === null ? '' : ` at ${formatTime(runTime)}`;
  const from = approvers.length === 0 ? 'any writer' : approvers.join(', ');
  // An approver whose approval is void can have approved again.
  const lapsed = [...new Set(request.voidApprovals.map(({ principal }) => principal))].filter(
    (principal) => !request.approvals.some((each) => each.principal === principal),
  );
  const voided = state === 'waiting' && lapsed.length > 0 ? ` The approval of ${lapsed.join(', ')} no longer counts.` : '';
  const doubt = (state === 'waiting' || state === 'approved') && problem !== '' ? ` But ${problem}.` : '';
  const sentences: Readonly<Record<ChangeRequest['state'], string>> = {
    waiting: `needs ${formatCount(approvalsMissing, request.approvals.length === 0 ? 'approval' : 'more approval')} from ${from}${time && `, and then runs${time}`}`,
    approved: `runs${time || ' now'}`,
    outdated: `is outdated: ${problem}`,
    applied: revision === 0 ? 'was applied, and changed nothing' : `was applied at revision ${revision}`,
    closed: `was closed by ${closedBy}${problem && `: ${problem}`}`,
    failed: `has failed: ${problem}`,
    unknown: 'has a state that this version does not know',
  };
  return oneLine(`Request ${number} ${sentences[state]}.${voided}${doubt}`);
}

/** `2h`, `90m`, `45s`. */
export function formatSpan(ms: number): string {
  const [unit, unitMs] = Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000 }).find(([, each]) => ms % each === 0) ?? [
    's',
    1_000,
  ];
  return `${ms / unitMs}${unit}`;
}
