import { growsState, limitsOf, spaceLowPercent } from '@env-cli/environments';
import { readChangesAfter, readProgress, readSession, type ReadTables, toRevision } from '@env-cli/keyspace';
import { EvictingMap } from '@env-cli/support';

import { stagedMax } from '../../member/apply/publisher.ts';
import { type Member, MemberUnavailable, type Proposal } from '../../member/member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { callersMax } from '../callers/callers.ts';
import { Refused } from '../errors/refusal.ts';
import type { AccessControl } from '../rights/access-control.ts';

/** The reserve begins at this share of the quota. */
const reserveFromShare = 0.9;
/** A principal that has lately added this share of the quota cannot use the reserve. */
const heavyShare = 0.01;
/** After this time, added bytes count with the factor 1/e. */
export const addedFadeMs = 24 * 3_600_000;

/** The shortest time between two reads of the state while the reserve is far away. */
const farIntervalMs = 100;
const readTimeoutMs = 2_000;
const changesLimit = { rowsMax: 1_000, bytesMax: 4 * 2 ** 20 } as const;

/**
 * Keeps the last part of the quota from the principals that have filled it. It needs access control.
 *
 * While space is low, it counts the rows of the history, and not requests. All members therefore find the same principals, whichever
 * member received the writes, and a small request that copies much data counts with its real size.
 */
export class SpaceReserve {
  readonly stop: () => void;
  readonly #member: Member;
  readonly #access: AccessControl;
  readonly #nowMs: () => number;
  readonly #added = new EvictingMap<string, { readonly principal: string; readonly bytes: number; readonly atMs: number }>(
    callersMax,
  );
  /** The last unfinished check of each principal. */
  readonly #checking = new Map<string, Promise<void>>();
  /** The changes up to this revision are counted. */
  #revision = Infinity;
  #space = { stateBytes: 0, quotaBytes: 0 };
  #readAtMs = -Infinity;
  #isReading = false;

  constructor(member: Member, access: AccessControl, nowMs = (): number => performance.now()) {
    this.#member = member;
    this.#access = access;
    this.#nowMs = nowMs;
    this.stop = member.onApplied(() => this.#follow());
  }

  /** Returns null for a command that can be proposed at once. The promise rejects with {@link Refused} if the command would take reserved space. */
  check(context: CallContext, proposal: Proposal): Promise<void> | null {
    const { principal } = context;
    const earlier = this.#checking.get(principal);
    const own = this.#excludes(context, proposal) ? this.#confirm(context, proposal) : undefined;
    if (own === undefined && earlier === undefined) return null;
    // The writes of a stream keep their order.
    const checking = Promise.allSettled([earlier, own]).then(() => own);
    const end = (): void => void (this.#checking.get(principal) === checking && this.#checking.delete(principal));
    this.#checking.set(principal, checking);
    checking.then(end, end);
    return checking;
  }

  #confirm(context: CallContext, proposal: Proposal): Promise<void> {
    const { deadline, turns, principal } = context;
    // An administrator may just have made space.
    return this.#member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline, turns }, (tables) => {
      this.#space = spaceIn(tables);
      const { session: use } = proposal;
      // A repeated write must get the result of its first attempt.
      if (use !== null && readSession(tables, use.session)?.results.get(use.sequence)) return;
      if (this.#excludes(context, proposal))
        throw new Refused({
          code: 'space-reserved',
          ...this.#space,
          principal,
          addedBytes: Math.round(this.#addedBy(principal)),
        });
    });
  }

  /** What each principal has lately added while space was low. */
  additions(): { readonly principal: string; readonly bytes: number; readonly isHeavy: boolean }[] {
    if (this.#access.rules.mode !== 'on') return [];
    return Array.from(this.#added.values(), ({ principal }) => {
      const bytes = Math.round(this.#addedBy(principal));
      return { principal, bytes, isHeavy: bytes > this.#space.quotaBytes * heavyShare };
    });
  }

  #excludes({ principal, identity }: CallContext, { body }: Proposal): boolean {
    const { stateBytes, quotaBytes } = this.#space;
    if (stateBytes < quotaBytes * reserveFromShare || this.#access.rules.mode !== 'on') return false;
    if (this.#addedBy(principal) <= quotaBytes * heavyShare || !growsState(body)) return false;
    return !this.#access.rightsOf(identity).granted.allowsCluster('administer');
  }

  #addedBy(principal: string): number {
    const added = this.#added.get(principal);
    return added === undefined ? 0 : added.bytes * Math.exp((added.atMs - this.#nowMs()) / addedFadeMs);
  }

  #follow(): void {
    if (this.#isReading || this.#access.rules.mode !== 'on') return;
    // Near the reserve, the staged batches alone could fill it.
    const isFar = this.#space.stateBytes + 2 * stagedMax.bytes < this.#space.quotaBytes * reserveFromShare;
    if (isFar && this.#nowMs() - this.#readAtMs < farIntervalMs) return;
    void this.#read(isFar);
  }

  async #read(skipsStaged: boolean): Promise<void> {
    this.#isReading = true;
    try {
      for (let hasMore = true; hasMore;) {
        const need = {
          freshness: { kind: 'any' },
          appliedIndex: 0,
          deadline: performance.now() + readTimeoutMs,
          skipsStaged,
        } as const;
        hasMore = await this.#member.read(need, (tables) => this.#count(tables));
      }
      this.#readAtMs = this.#nowMs();
    } catch (error) {
      if (!(error instanceof MemberUnavailable)) throw error;
    } finally {
      this.#isReading = false;
    }
  }

  /** Returns whether further changes must be counted. */
  #count(tables: ReadTables): boolean {
    const { revision, floor } = readProgress(tables);
    const { stateBytes, quotaBytes } = (this.#space = spaceIn(tables));
    const isLow = 100 * stateBytes >= quotaBytes * spaceLowPercent;
    if (!isLow) this.#added.clear();
    if (!isLow || this.#revision >= revision) {
      this.#revision = revision;
      return false;
    }
    const { changes, upTo, more } = readChangesAfter(tables, toRevision(Math.max(this.#revision, floor)), revision, changesLimit);
    // A principal that deletes environments helps to make space.
    const adding = changes.filter(({ kind }) => kind !== 'deleted');
    for (const [principal, own] of Map.groupBy(adding, ({ head }) => head.modifiedBy)) {
      const bytes = own.reduce((sum, { lengthBytes }) => sum + lengthBytes, this.#addedBy(principal));
      this.#added.set(principal, { principal, bytes, atMs: this.#nowMs() });
    }
    this.#revision = upTo;
    return more;
  }
}

function spaceIn(tables: ReadTables): { readonly stateBytes: number; readonly quotaBytes: number } {
  return { stateBytes: readProgress(tables).stateBytes, quotaBytes: limitsOf(tables).quotaBytes };
}
