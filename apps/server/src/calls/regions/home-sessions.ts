import { create } from '@bufbuild/protobuf';
import type { Region } from '@env-cli/regions';
import { Sessions, SessionsCloseRequestSchema } from '@env-cli/wire';

import type { CallContext } from '../admission/call-context.ts';
import { forwardedChange } from '../leader-calls.ts';
import { regionWaitMsMax } from '../reads/known-federation.ts';
import { base64Of } from './received-call.ts';
import { pathOf, type RegionCalls } from './region-calls.ts';

/** An attempt that is still on its way would open the session again. No connection holds a request for this long. */
const closeDelayMs = 5 * 60_000;
/** Remembered sessions, and those that wait for their end. Further ones expire at the home. */
const sessionsMax = 20_000;

/** Closes the sessions that forwarded writes have opened at their homes. Each command of the CLI has its own. */
export class HomeSessions {
  readonly #calls: Pick<RegionCalls, 'forward'>;
  readonly #homes = new Map<string, Map<number, Region>>();
  readonly #timers = new Set<NodeJS.Timeout>();

  constructor(calls: Pick<RegionCalls, 'forward'>) {
    this.#calls = calls;
  }

  note(sessionId: Uint8Array, home: Region): void {
    const key = base64Of(sessionId);
    this.#homes.set(key, (this.#homes.get(key) ?? new Map<number, Region>()).set(home.number, home));
    if (this.#homes.size > sessionsMax) this.#homes.delete(this.#homes.keys().next().value!);
  }

  /** Call it after this region has closed the session. */
  closeLater({ identity }: Pick<CallContext, 'identity'>, sessionId: Uint8Array): void {
    const key = base64Of(sessionId);
    const homes = this.#homes.get(key);
    this.#homes.delete(key);
    if (homes === undefined || this.#timers.size >= sessionsMax) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      const request = create(SessionsCloseRequestSchema, { sessionId: Buffer.from(key, 'base64') });
      const call = forwardedChange(pathOf(Sessions.method.close), SessionsCloseRequestSchema, request);
      const caller = { identity, viaRegion: null, trace: null, deadline: performance.now() + regionWaitMsMax };
      // After a failure, the session expires.
      for (const home of homes.values()) this.#calls.forward(home, call, caller).catch(() => undefined);
    }, closeDelayMs).unref();
    this.#timers.add(timer);
  }

  stop(): void {
    for (const timer of this.#timers) clearTimeout(timer);
  }
}
