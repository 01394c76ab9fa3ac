import type { ChangeRequest } from '@env-cli/client';

import { formatCount, formatTime } from '../../output/text.ts';
import { clip, type Event, gapEvent, idOf, labelled, listText, namesMax, textOf } from './event.ts';
import type { RequestPosition } from './position.ts';

/** The requests that have changed after a position, with the versions of the first page. */
export interface RequestList {
  readonly requests: readonly ChangeRequest[];
  readonly version: number;
  readonly forgottenVersion: number;
}

/** A cluster has no more open requests. The limit removes those whose end was missed. */
const openRequestsMax = 1_000;

/** Returns the steps of requests after a position, and the next position. Without a position, there are no events. */
export function requestEvents(
  before: RequestPosition | null,
  { requests, version, forgottenVersion }: RequestList,
  { consoleUrl, now }: { readonly consoleUrl: string | null; readonly now: Date },
): { readonly events: readonly Event[]; readonly position: RequestPosition } {
  const open = new Map(before?.open);
  const events: Event[] = [];
  // The next list contains a request again if it has changed after the first page.
  for (const request of requests.filter((each) => each.version <= version)) {
    const key = `${request.number} ${request.submitTime.getTime()}`;
    const steps = stepsOf(request);
    for (const step of steps.slice(open.get(key) ?? 0)) events.push(eventOf(request, step, consoleUrl));
    open.delete(key);
    if (request.closeTime === null) open.set(key, steps.length);
  }
  const position = { version, open: [...open].slice(-openRequestsMax) };
  if (before === null) return { events: [], position };
  const isLost = version < before.version || forgottenVersion > before.version;
  const gaps = isLost ? [gapEvent('requests-forgotten', before.version, now)] : [];
  return { events: [...gaps, ...events.toSorted((a, b) => a.time.getTime() - b.time.getTime())], position };
}

interface Step {
  readonly action: 'submitted' | 'approved' | 'applied' | 'closed' | 'failed';
  readonly principal: string;
  readonly time: Date;
}

/** All steps so far. Later calls only append to this list. */
function stepsOf({ author, submitTime, approvals, state, closedBy, closeTime }: ChangeRequest): readonly Step[] {
  const steps: Step[] = [{ action: 'submitted', principal: author, time: submitTime }];
  for (const { principal, time } of approvals) steps.push({ action: 'approved', principal, time });
  if (state === 'applied' || state === 'closed' || state === 'failed')
    steps.push({ action: state, principal: closedBy, time: closeTime! });
  return steps;
}

function eventOf(request: ChangeRequest, step: Step, consoleUrl: string | null): Event {
  const { number, namespace, targets, submitTime, runTime, approvalsMissing } = request;
  const { action, time } = step;
  const [author, principal, reason] = [clip(request.author), clip(step.principal), clip(request.reason)];
  const environments = targets.map(({ environment }) => environment);
  const variables = targets.flatMap((target) => target.variables).slice(0, namesMax);
  const variableCount = targets.reduce((sum, target) => sum + target.variableCount, 0);
  const problem = action === 'closed' || action === 'failed' ? clip(request.problem) : '';
  const revision = action === 'applied' ? request.revision : 0;
  const deleted = targets.filter(({ actions }) => actions.includes('delete')).map(({ environment }) => environment);
  const subject = `request ${number} for ${listText(environments)}`;
  const needs =
    approvalsMissing === 0
      ? ''
      : `It needs ${formatCount(approvalsMissing, action === 'approved' ? 'more approval' : 'approval')}.`;
  const parts = {
    submitted: [
      `${author} submitted ${subject}${variableCount === 0 ? '' : `: ${listText(variables, variableCount)}`}.`,
      deleted.length === 0 ? '' : `It deletes ${listText(deleted)}.`,
      needs,
      runTime === null ? '' : `It is scheduled for ${formatTime(runTime)}.`,
      labelled('Reason', reason),
    ],
    approved: [`${principal} approved ${subject}.`, needs],
    applied: [`The cluster applied ${subject}${revision === 0 ? ', which changed nothing' : ` at revision ${revision}`}.`],
    closed: [`${principal} closed ${subject}.`, labelled('Reason', problem)],
    failed: [`The cluster could not apply ${subject}: ${problem}.`],
  }[action];
  const names = { environments: environments.slice(0, namesMax), environmentCount: targets.length, variables, variableCount };
  return {
    type: `request.${action}`,
    // Numbers recur in other regions, and after a restore.
    id: idOf('request', number, submitTime, action, principal),
    time,
    data: { namespace, number, ...names, author, principal, reason, runTime, approvalsMissing, problem, revision },
    text: textOf(namespace, ...parts),
    ...(consoleUrl !== null && {
      link: `${consoleUrl}/ui/${namespace === 'default' ? '' : `n/${namespace}/`}requests/${number}`,
    }),
  };
}
