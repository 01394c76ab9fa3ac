import { readProgress } from '@env-cli/keyspace';
import type { Index } from '@env-cli/raft';
import { Freshness } from '@env-cli/replica';

import { Violation } from './checks.ts';
import type { SimulatedMember } from './simulated-member.ts';

interface Probe {
  readonly sentMs: number;
  /** The latest revision that any client knew when the probe was sent. */
  readonly floorRevision: number;
}

/** Checks reads with bounded staleness on one incarnation of a member. Uses the real calculation and the clock of the member. */
export class FreshReads {
  readonly #freshness = new Freshness();
  readonly #probes = new Map<number, Probe>();
  /** For each probe time, the revision that a read must contain. Of two probes at the same time, the lower one. */
  readonly #floors = new Map<number, number>();

  sent(id: number, member: SimulatedMember, floorRevision: number): void {
    this.#probes.set(id, { sentMs: member.clockMs, floorRevision });
  }

  /** Returns false if this read is not a probe. */
  complete(id: number, index: Index): boolean {
    const probe = this.#probes.get(id);
    if (probe === undefined) return false;
    this.#probes.delete(id);
    this.#freshness.probeConfirmed(probe.sentMs, index);
    this.#floors.set(probe.sentMs, Math.min(probe.floorRevision, this.#floors.get(probe.sentMs) ?? Infinity));
    return true;
  }

  refused(id: number): boolean {
    return this.#probes.delete(id);
  }

  /** Reads now. Returns false if the staleness is unknown. */
  read(member: SimulatedMember): boolean {
    if (member.tables === null) return false;
    const newestMs = this.#freshness.newestMs(member.appliedIndex);
    const floor = this.#floors.get(newestMs);
    if (floor === undefined) return false;
    const { revision } = readProgress(member.tables);
    if (revision < floor) {
      const lagMs = (member.clockMs - newestMs).toFixed(1);
      throw new Violation(
        'a read is not older than reported',
        `member ${member.id} shows revision ${revision} and reports a maximum age of ${lagMs} ms, but revision ${floor} was acknowledged earlier`,
      );
    }
    return true;
  }
}
