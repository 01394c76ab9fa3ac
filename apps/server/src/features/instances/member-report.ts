import type { Place } from '@env-cli/access';
import type { Label } from '@env-cli/keyspace';

import { freshMsMax, type ReadMemory } from '../../calls/reads/read-memory.ts';
import type { Member, MonotonicMs } from '../../member/member.ts';
import { covers, type Subscriber } from '../environments/watch/subscriber.ts';
import { combined, type Sighting } from './sightings.ts';

/** With the longest principals, so many still fit into the 16 MiB that the SDK and other members accept. */
export const instancesMax = 30_000;

/** What one member knows about the instances of an environment. */
export interface MemberReport {
  readonly sightings: readonly Sighting[];
  /** Why sightings can be missing. */
  readonly incomplete: readonly string[];
}

/** An environment, as one member knows it. */
export interface Subject extends Place {
  /** Null if the member does not have the environment. */
  readonly labels: readonly Label[] | null;
  /** The other region whose revisions the report has. Empty for this one. */
  readonly home: string;
}

export interface ReporterParts {
  readonly member: Pick<Member, 'view'>;
  readonly memory: ReadMemory;
  readonly watches: () => Iterable<Subscriber>;
  /** The time that clients need to return after they have lost their member. */
  readonly reconnectMs: number;
  /** A member with a new data directory has had no clients. */
  readonly isFirstStart: boolean;
  readonly now?: () => MonotonicMs;
}

/** Reports the reads and watches of this member. */
export class MemberReporter {
  readonly #parts: ReporterParts;
  readonly #now: () => MonotonicMs;
  readonly #startedMs: MonotonicMs;
  #memberIds: readonly number[] = [];
  #removedMs = -Infinity;

  constructor(parts: ReporterParts) {
    this.#parts = parts;
    this.#now = parts.now ?? (() => performance.now());
    this.#startedMs = parts.isFirstStart ? -Infinity : this.#now();
    this.checkMembers();
  }

  /** Notices a removed member, whose clients need time to reach another one. */
  checkMembers(): void {
    const ids = this.#parts.member.view().members.map(({ memberId }) => memberId);
    if (this.#memberIds.some((id) => !ids.includes(id))) this.#removedMs = this.#now();
    this.#memberIds = ids;
  }

  report(subject: Subject): MemberReport {
    const { member, memory, reconnectMs } = this.#parts;
    this.checkMembers();
    const own = `member ${member.view().memberId}`;
    const sightings = combined([...this.#reads(subject), ...this.#watches(subject)]);
    const incomplete = [];
    const startedLeft = Math.ceil((this.#startedMs + reconnectMs - this.#now()) / 1000);
    if (startedLeft > 0) incomplete.push(`${own} has restarted, and its clients have ${startedLeft} s more to return`);
    if (this.#now() < this.#removedMs + reconnectMs)
      incomplete.push('a member was removed, and its clients may not have returned yet');
    if (memory.hasLost(subject)) incomplete.push(`${own} had no space for a read within the last ${freshMsMax / 1000} s`);
    if (sightings.length > instancesMax) incomplete.push(`${own} has more than ${instancesMax} instances`);
    return { sightings: sightings.slice(0, instancesMax), incomplete };
  }

  *#reads(subject: Subject): Iterable<Sighting> {
    const wallOffsetMs = Date.now() - this.#now();
    for (const read of this.#parts.memory.readsOf(subject)) {
      const { principal, host } = read.caller;
      // The revisions of two regions cannot be compared.
      const revision = read.home === subject.home ? read.revision : 0;
      const readMs = Math.round(read.atMs + wallOffsetMs);
      if (read.kind === 'poll') yield { principal, host, sent: revision };
      else if (read.kind === 'part') yield { principal, host, partRead: revision, lastRead: revision, readMs };
      else yield { principal, host, wholeRead: revision, lastRead: revision, readMs };
    }
  }

  *#watches(subject: Subject): Iterable<Sighting> {
    for (const watch of this.#parts.watches()) {
      if (watch.subscription === null || !covers(watch.scope, subject, subject.labels)) continue;
      const progress = watch.progressIn(subject.name);
      if (progress === null) continue;
      const { caller, kind } = watch.subscription;
      const { principal, host } = caller;
      const { sent, after } = progress.home === subject.home ? progress : { sent: 0, after: 0 };
      if (kind === 'values') yield { principal, host, sent, valuesSent: sent };
      else yield { principal, host, namesSent: sent, namesAfter: after };
    }
  }
}
