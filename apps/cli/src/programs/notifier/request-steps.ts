import type { ChangeRequest } from '@env-cli/client';

import { idOf } from './event.ts';

export interface Step {
  readonly action: 'submitted' | 'approved' | 'unapproved' | 'outdated' | 'applied' | 'closed' | 'failed';
  readonly principal: string;
  readonly time: Date;
  /** Identifies the step within its request, for the position. */
  readonly mark: string;
  /** Distinguishes the id of its event from that of an earlier step with the same action and principal. */
  readonly repetition: readonly unknown[];
}

/** Marks that outlast their step: below feature level 6, an outdated request can return, and an approval can vanish. */
const [outdated, vanished] = ['outdated', 'vanished'];
const approvalPrefix = '+';

/** The marks for a position of 0.5.0, which has counted the submission and the approvals. */
export function firstMarks(request: ChangeRequest, count: number): readonly string[] {
  return stepsOf(request, [], request.submitTime)
    .filter(({ action }) => action === 'submitted' || action === 'approved')
    .slice(0, count)
    .map(({ mark }) => mark);
}

/** The steps that `reported` lacks, and the marks to keep after them. */
export function newSteps(
  request: ChangeRequest,
  reported: readonly string[],
  now: Date,
): { readonly steps: readonly Step[]; readonly marks: readonly string[] } {
  const all = stepsOf(request, reported, now);
  const lasting = reported.filter((mark) => mark === outdated || mark === vanished);
  return {
    steps: all.filter(({ mark }) => mark === vanished || !reported.includes(mark)),
    marks: [...new Set([...lasting, ...all.map(({ mark }) => mark)])],
  };
}

/** In the order of their times. */
function stepsOf(request: ChangeRequest, reported: readonly string[], now: Date): readonly Step[] {
  const { author, submitTime, voidApprovals, state, outdatedTime, closedBy, closeTime, version } = request;
  const given = [...voidApprovals, ...request.approvals];
  const markOf = ({ principal, time }: (typeof given)[number]): string => idOf(principal, time).slice(-8);
  const marks = given.map((approval) => approvalPrefix + markOf(approval));
  // Below feature level 6, the cluster removes a void approval without a trace.
  const hasLost = voidApprovals.length === 0 && reported.some((mark) => mark.startsWith(approvalPrefix) && !marks.includes(mark));
  const repetitionOf = ({ principal, time }: (typeof given)[number]): readonly unknown[] =>
    hasLost || reported.includes(vanished) || given.some((each) => each.principal === principal && each.time < time)
      ? [time]
      : [];

  const steps: Step[] = [];
  for (const [index, approval] of given.entries())
    steps.push({ ...approval, action: 'approved', mark: marks[index]!, repetition: repetitionOf(approval) });
  for (const approval of voidApprovals) {
    const { principal, time, voidTime } = approval;
    if (voidTime !== null)
      steps.push({ action: 'unapproved', principal, time: voidTime, mark: markOf(approval), repetition: [time] });
  }
  const step = (action: Step['action'], principal: string, time: Date): Step => ({
    action,
    principal,
    time,
    mark: action,
    repetition: [],
  });
  if (hasLost) {
    // The loss was before each approval that has followed it.
    const time = given.find((_, index) => !reported.includes(marks[index]!))?.time ?? closeTime ?? now;
    steps.unshift({ ...step('unapproved', '', time), mark: vanished, repetition: [version] });
  }
  if (state === 'outdated') steps.push(step('outdated', '', outdatedTime ?? now));
  if (state === 'applied' || state === 'closed' || state === 'failed') steps.push(step(state, closedBy, closeTime!));
  return [step('submitted', author, submitTime), ...steps.toSorted((a, b) => a.time.getTime() - b.time.getTime())];
}
