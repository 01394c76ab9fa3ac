import { type ChangeRequest, RequestState } from '@env-cli/wire/messages';

import { authorOf, counted, formatNumber } from '../base/wording.ts';

export interface RequestStatus {
  readonly tone: 'good' | 'warn' | 'bad' | 'accent' | 'neutral';
  readonly title: string;
  /** What the state means for this request, as sentences. */
  readonly detail: string;
}

export function isOpen({ state }: ChangeRequest): boolean {
  return state === RequestState.WAITING || state === RequestState.APPROVED || state === RequestState.OUTDATED;
}

export function statusOf({
  state,
  approvalsMissing,
  approvers,
  runTime,
  problem,
  closedBy,
  revision,
}: ChangeRequest): RequestStatus {
  if (problem !== '' && (state === RequestState.WAITING || state === RequestState.APPROVED))
    return { tone: 'warn', title: 'At risk', detail: `It can fail: ${problem}.` };
  switch (state) {
    case RequestState.WAITING: {
      const from = approvers.length === 0 ? 'any writer, also the author' : approvers.join(', ');
      return { tone: 'accent', title: 'Waiting', detail: `It needs ${counted(approvalsMissing, 'more approval')} from ${from}.` };
    }
    case RequestState.APPROVED:
      return runTime === undefined
        ? { tone: 'good', title: 'Approved', detail: 'The cluster is applying it.' }
        : { tone: 'good', title: 'Scheduled', detail: 'It needs no further approval, and runs at its time.' };
    case RequestState.OUTDATED:
      return { tone: 'warn', title: 'Outdated', detail: `It cannot run: ${problem}. Submit the change again, or close it.` };
    case RequestState.APPLIED: {
      const detail = revision === 0n ? 'Its write changed nothing.' : `Its write is revision ${formatNumber(revision)}.`;
      return { tone: 'good', title: 'Applied', detail };
    }
    case RequestState.CLOSED:
      return {
        tone: 'neutral',
        title: 'Closed',
        detail: `Closed by ${authorOf(closedBy)}${problem === '' ? '.' : `: ${problem}`}`,
      };
    case RequestState.FAILED:
      return { tone: 'bad', title: 'Failed', detail: `Nothing was written: ${problem}.` };
    case RequestState.UNSPECIFIED:
    default:
      return { tone: 'neutral', title: 'Unknown', detail: 'This console does not know the state. Load the page again.' };
  }
}
