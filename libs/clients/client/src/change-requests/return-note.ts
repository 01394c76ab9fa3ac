import { timestampDate } from '@bufbuild/protobuf/wkt';
import { ReturnEffect, type ReturnNote as ReturnNoteMessage } from '@env-cli/wire';

/**
 * What a write means for the return of a temporary value. After a dry run or a submission, it is what the write would mean.
 *
 * | effect | the variable |
 * |---|---|
 * | `kept` | still returns to its earlier definition |
 * | `blocked` | is still temporary, but its return would be refused |
 * | `cancelled` | no longer returns |
 * | `absent` | has an earlier value again, with its expiry and without a return |
 */
export interface ReturnNote {
  readonly environment: string;
  readonly variable: string;
  readonly effect: 'kept' | 'blocked' | 'cancelled' | 'absent';
  readonly endTime: Date;
  /** False if the variable may only have had an expiry. Neither a copy in another region nor the history shows the difference. */
  readonly isCertain: boolean;
  /** Why the return is blocked, or empty. */
  readonly problem: string;
}

/** No member could report the temporary values of an environment. The write was sent nevertheless. */
export interface UnreadReturns {
  readonly environment: string;
  readonly effect: 'unknown';
  readonly problem: string;
}

const effects: Readonly<Partial<Record<ReturnEffect, ReturnNote['effect']>>> = {
  [ReturnEffect.KEPT]: 'kept',
  [ReturnEffect.BLOCKED]: 'blocked',
  [ReturnEffect.CANCELLED]: 'cancelled',
  [ReturnEffect.ABSENT]: 'absent',
};

/**
 * Omits the effects that a later version adds.
 * @internal
 */
export function returnNotesOf(messages: readonly ReturnNoteMessage[]): ReturnNote[] {
  return messages.flatMap(({ environment, variable, effect: number, endTime, certain, problem }) => {
    const effect = effects[number];
    return effect ? { environment, variable, endTime: timestampDate(endTime!), problem, isCertain: certain, effect } : [];
  });
}
