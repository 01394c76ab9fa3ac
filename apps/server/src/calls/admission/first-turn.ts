import type { Turns } from '../callers/turns.ts';
import { Refused } from '../errors/refusal.ts';
import type { IncomingCall } from './call-context.ts';
import { timeoutMsOf } from './gate.ts';

/** The requests of one caller that can wait for a turn. An open stream waits with only one message, which does not count. */
export const waitingBytesMax = 64 * 2 ** 20;

/** The memory of a waiting call besides its request. */
export const callOverheadBytes = 4 * 2 ** 10;

/**
 * If a caller has more waiting calls than can start in time, each of them waits for at most this share of its timeout.
 * Otherwise, all would start just before their deadlines, and the client would cancel them before it has the responses.
 */
const overloadedWaitShare = 0.5;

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
  const [arrivalMs, timeoutMs] = [performance.now(), timeoutMsOf(call)];
  const { startedBytes } = turns;
  turns.waitingBytes += bytes;
  return turns.run(kind, () => {
    turns.waitingBytes -= bytes;
    const waitedMs = performance.now() - arrivalMs;
    const queueMs = (waitedMs * turns.waitingBytes) / (turns.startedBytes - startedBytes + bytes);
    if (call.cancelled || waitedMs >= timeoutMs * (queueMs > timeoutMs ? overloadedWaitShare : 1))
      throw missedTurn(turns, waitedMs);
    turns.startedBytes += bytes;
    return start();
  });
}

/** The refusal of work whose turn comes too late for its deadline. */
export function missedTurn({ caller }: Turns, waitedMs = 0): Refused {
  return new Refused({ code: 'missed-turn', caller, waitedMs });
}
