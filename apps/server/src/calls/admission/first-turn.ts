import type { Turns } from '../callers/turns.ts';
import { Refused } from '../errors/refusal.ts';
import type { IncomingCall } from './call-context.ts';
import { timeoutMsOf } from './gate.ts';

/** The requests of one caller that can wait for a turn. An open stream waits with only one message, which does not count. */
export const waitingBytesMax = 64 * 2 ** 20;

/** The memory of a waiting call besides its request. */
export const callOverheadBytes = 4 * 2 ** 10;

/** Starts a call in a turn of its caller. Fails with {@link Refused} if too many calls wait, or if its turn comes too late. */
export function inFirstTurn<T>(
  turns: Turns,
  call: Pick<IncomingCall, 'cancelled' | 'getDeadline' | 'getPath'>,
  requestBytes: number,
  start: () => Promise<T>,
): T | Promise<T> {
  const kind = call.getPath() === '/envcli.v1.Environments/Write' ? 'write' : 'call';
  turns.usage.calls++;
  if (!turns.mustWait(kind)) return turns.run(kind, start);
  const bytes = requestBytes + callOverheadBytes;
  if (turns.waitingBytes + bytes > waitingBytesMax) {
    const problem = `the waiting calls of ${turns.caller} have reached the limit of ${waitingBytesMax} bytes. This call was not executed. Send fewer calls at once`;
    throw new Refused({ code: 'too-busy', problem });
  }
  const lastStartMs = performance.now() + timeoutMsOf(call);
  turns.waitingBytes += bytes;
  return turns.run(kind, () => {
    turns.waitingBytes -= bytes;
    if (call.cancelled || performance.now() >= lastStartMs) throw missedTurn(turns);
    return start();
  });
}

/** The refusal of work whose deadline has passed while it waited for a turn. */
export function missedTurn({ caller }: Turns): Refused {
  return new Refused({
    code: 'deadline-exceeded',
    problem: `the deadline passed while the call waited behind other calls of ${caller}`,
  });
}
