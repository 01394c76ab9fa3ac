import { LRUCache } from 'lru-cache';

import { type EventLoop, ownEventLoop } from './event-loop.ts';
import { RecentWork } from './recent-work.ts';
import { Turns } from './turns.ts';
import { workFadeMs } from './usage.ts';

/** The table forgets the callers that have been silent longest. Their waiting work still runs. */
export const callersMax = 10_000;

/** How often a busy caller's sums fade, and its place in the table is renewed. */
const renewalMs = 250;

/** The recent load of one caller on this member. */
export interface CallerLoad {
  /** A principal, or `address HOST`. */
  readonly caller: string;
  /** Its share of the time of the API thread, from 0 to 1. The work of the transports is missing. */
  readonly timeShare: number;
  readonly callsPerSecond: number;
  /** In about the last hour. */
  readonly writtenBytes: number;
  readonly waitingBytes: number;
}

/** The table of the callers of this member. */
export class Callers {
  readonly #loop: EventLoop;
  readonly #recent = new RecentWork();
  readonly #byName = new LRUCache<string, Turns>({ max: callersMax });

  constructor(loop: EventLoop = ownEventLoop) {
    this.#loop = loop;
  }

  turnsOf(caller: string): Turns {
    const known = this.#byName.peek(caller);
    const nowMs = this.#loop.nowMs();
    if (known !== undefined && nowMs - known.usage.fadedAtMs < renewalMs) return known;
    const turns = known ?? new Turns(caller, this.#loop, caller.startsWith('member:') ? null : this.#recent);
    turns.usage.fade(nowMs);
    this.#byName.set(caller, turns);
    return turns;
  }

  loads(): CallerLoad[] {
    const nowMs = this.#loop.nowMs();
    return [...this.#byName.values()].toReversed().map(({ caller, usage, waitingBytes }) => {
      usage.fade(nowMs);
      return {
        caller,
        timeShare: Math.min(1, usage.workMs / workFadeMs),
        callsPerSecond: (1_000 * usage.calls) / workFadeMs,
        writtenBytes: Math.round(usage.writtenBytes),
        waitingBytes,
      };
    });
  }
}
