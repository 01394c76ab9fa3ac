import type { LocalRegion } from '@env-cli/federation';
import type { ReadTables } from '@env-cli/keyspace';
import { type Federation, FederationReader } from '@env-cli/regions';

import type { Member, MonotonicMs } from '../../member/member.ts';
import type { CallContext } from '../admission/call-context.ts';

/** The longest wait for another region or its feed. The SDK leaves a member that is silent for 5 seconds. */
export const regionWaitMsMax = 4_000;

/** When a call stops waiting for the copy: after half of its time. */
export function waitEndOf({ deadline }: CallContext): MonotonicMs {
  const nowMs = performance.now();
  return nowMs + Math.min((deadline - nowMs) / 2, regionWaitMsMax);
}

/** The federation as the calls of clients read it. */
export class KnownFederation {
  readonly local: LocalRegion;
  readonly close: () => void;
  readonly #member: Member;
  readonly #reader = new FederationReader();
  #recent: Federation | null | undefined;
  #isReading = false;

  constructor(member: Member, local: LocalRegion) {
    this.local = local;
    this.#member = member;
    const ends = [member.onApplied(() => void this.#refresh()), member.onStateReplaced(() => void this.#refresh())];
    this.close = () => ends.forEach((end) => end());
    void this.#refresh();
  }

  /** Can be a moment old, so it only chooses a path. Undefined before the first read, and null outside of a federation. */
  get recent(): Federation | null | undefined {
    return this.#recent;
  }

  in(tables: ReadTables): Federation | null {
    return (this.#recent = this.#reader.read(tables));
  }

  /** A strong read. Rejects with `MemberUnavailable`. */
  newest(deadline: MonotonicMs): Promise<Federation | null> {
    return this.#member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline }, (tables) => this.in(tables));
  }

  /** Resolves when the state is newer than at `local.appliedCount`, or at `untilMs`. */
  advanced(appliedCount: number, untilMs: MonotonicMs): Promise<void> {
    return this.local.advanced(appliedCount, Math.max(1, untilMs - performance.now()), new AbortController().signal);
  }

  async #refresh(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      await this.local.ports.member.read('any', (tables) => {
        this.#isReading = false;
        this.in(tables);
      });
    } catch {
      // The member is stopping, or its state is not open yet. The next applied entry starts another attempt.
      this.#isReading = false;
    }
  }
}
