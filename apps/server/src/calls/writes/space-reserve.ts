import type { Identity } from '@env-cli/access';
import {
  type ChangeRequest,
  type CommandBody,
  findSubmission,
  growsState,
  limitsOf,
  readNumber,
  requestKeys,
  requestSizesAfter,
  spaceLowPercent,
  writeOfRequest,
} from '@env-cli/environments';
import { readChangesAfter, readProgress, readSession, type ReadTables, toRevision } from '@env-cli/keyspace';

import { stagedMax } from '../../member/apply/publisher.ts';
import { type Member, MemberUnavailable, type Proposal } from '../../member/member.ts';
import type { CallContext } from '../admission/call-context.ts';
import { Refused } from '../errors/refusal.ts';
import type { AccessControl } from '../rights/access-control.ts';
import { AddedBytes } from './added-bytes.ts';
import type { ProposalResult } from './proposal-result.ts';
import { encodedBytesOf } from './proposal-rules.ts';

/** The reserve begins at this share of the quota. */
const reserveFromShare = 0.9;
/** A principal that has lately added this share of the quota cannot use the reserve. */
const heavyShare = 0.01;

/** The shortest time between two reads of the state while the reserve is far away. */
const farIntervalMs = 100;
const readTimeoutMs = 2_000;
const changesLimit = { rowsMax: 1_000, bytesMax: 4 * 2 ** 20 } as const;

interface Space {
  readonly stateBytes: number;
  readonly quotaBytes: number;
}

/** Who has added too much. */
interface Excess {
  readonly principal: string;
  readonly withServices: boolean;
  readonly addedBytes: number;
}

/**
 * Keeps the last part of the quota from the principals that have filled it. It needs access control.
 *
 * While space is low, it counts the rows of the history and of change requests, and not calls. All members therefore find the same
 * principals, whichever member received the writes, and a small call that copies much data counts with its real size.
 */
export class SpaceReserve {
  readonly stop: () => void;
  readonly #member: Member;
  readonly #access: AccessControl;
  readonly #nowMs: () => number;
  readonly #added: AddedBytes;
  /** The last unfinished check of each principal. */
  readonly #checking = new Map<string, Promise<unknown>>();
  /** The last unfinished command of each creator. */
  readonly #storing = new Map<string, Promise<unknown>>();
  /** The changes up to this revision, and the requests up to this number, are counted. Null before the first read. */
  #counted: { readonly revision: number; readonly request: number } | null = null;
  #space: Space = { stateBytes: 0, quotaBytes: 0 };
  #readAtMs = -Infinity;
  #isReading = false;

  constructor(member: Member, access: AccessControl, nowMs = (): number => performance.now()) {
    this.#member = member;
    this.#access = access;
    this.#nowMs = nowMs;
    this.#added = new AddedBytes(nowMs);
    this.stop = member.onApplied(() => this.#follow());
  }

  /** Returns null for a write that can be proposed at once. The promise rejects with {@link Refused} if the write would take reserved space. */
  check(context: CallContext, proposal: Proposal): Promise<void> | null {
    const { principal, identity } = context;
    const earlier = this.#checking.get(principal);
    const isExcluded = this.#refusal(this.#space, principal, identity, () => proposal.body) !== null;
    const own = isExcluded ? this.#confirm(context, proposal) : undefined;
    if (own === undefined && earlier === undefined) return null;
    // The writes of a stream keep their order.
    return asLast(
      this.#checking,
      principal,
      Promise.allSettled([earlier, own]).then(() => own),
    );
  }

  /**
   * Proposes any other command than a write. Rejects with {@link Refused} if it would take reserved space. No window limits these
   * commands, so those of one creator that add data run one after another.
   */
  admit(context: CallContext, proposal: Proposal, propose: () => Promise<ProposalResult>): Promise<ProposalResult> {
    if (this.#access.rules.mode !== 'on' || !growsState(proposal.body)) return propose();
    const { principal } = context;
    const creator = this.#access.creators.known(principal);
    const store = async (): Promise<ProposalResult> => {
      await this.#confirm(context, proposal);
      const done = await propose();
      // The state names no author of a mirror, a schema or a protection, so only this member counts it.
      if (proposal.body.kind !== 'submit-request' && done.changed && isLow(this.#space))
        this.#added.add({ principal, creator }, encodedBytesOf(proposal));
      return done;
    };
    return asLast(this.#storing, creator, Promise.allSettled([this.#storing.get(creator)]).then(store));
  }

  /** Whether a request would take reserved space if it ran now. Its write adds more than its closure frees. */
  holdsBack(tables: ReadTables, request: ChangeRequest): boolean {
    const { author } = request;
    this.#count(tables);
    this.#access.creators.find(tables, author.principal);
    return this.#refusal(spaceIn(tables), author.principal, author, () => writeOfRequest(tables, request)) !== null;
  }

  /** What each principal has lately added while space was low. */
  additions(): { readonly principal: string; readonly bytes: number; readonly isHeavy: boolean }[] {
    if (this.#access.rules.mode !== 'on') return [];
    return this.#added.principals().map((principal) => ({
      principal,
      bytes: Math.round(this.#added.of(principal)),
      isHeavy: this.#excessOf(principal, this.#space) !== null,
    }));
  }

  #confirm(context: CallContext, proposal: Proposal): Promise<void> {
    const { deadline, turns, principal, identity } = context;
    // An administrator may just have made space.
    return this.#member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline, turns }, (tables) => {
      this.#count(tables);
      const { session: use, body } = proposal;
      // A repeated command must get the result of its first attempt.
      if (use !== null && readSession(tables, use.session)?.results.get(use.sequence)) return;
      if (body.kind === 'submit-request' && findSubmission(tables, body.submission) !== null) return;
      const refusal = this.#refusal(this.#space, principal, identity, () => body);
      if (refusal !== null) throw new Refused(refusal);
    });
  }

  #refusal(space: Space, principal: string, identity: Identity, bodyOf: () => CommandBody): Refused['refusal'] | null {
    if (space.stateBytes < space.quotaBytes * reserveFromShare || this.#access.rules.mode !== 'on') return null;
    const excess = this.#excessOf(principal, space);
    if (excess === null || !growsState(bodyOf())) return null;
    if (this.#access.rightsOf(identity).granted.allowsCluster('administer')) return null;
    return { code: 'space-reserved', ...space, ...excess };
  }

  #excessOf(principal: string, { quotaBytes }: Space): Excess | null {
    const ownBytes = this.#added.of(principal);
    if (ownBytes > quotaBytes * heavyShare) return { principal, withServices: false, addedBytes: Math.round(ownBytes) };
    const creator = this.#access.creators.known(principal);
    const { bytes, heaviestBytes } = this.#added.ofCreator(creator);
    // One loop must not stop the other services of its creator.
    if (bytes - heaviestBytes <= quotaBytes * heavyShare) return null;
    return { principal: creator, withServices: true, addedBytes: Math.round(bytes) };
  }

  #follow(): void {
    if (this.#isReading || this.#access.rules.mode !== 'on') return;
    const isFar = isFarFromReserve(this.#space);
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
    const request = readNumber(tables, requestKeys.lastNumber);
    const counted = this.#counted;
    // A read that skips the staged batches can be older than the last one.
    if (counted !== null && (revision < counted.revision || request < counted.request)) return false;
    this.#space = spaceIn(tables);
    this.#counted = { revision, request };
    if (!isLow(this.#space)) this.#added.clear();
    if (!isLow(this.#space) || counted === null) return false;
    const add = (principal: string, bytes: number): void =>
      this.#added.add({ principal, creator: this.#access.creators.find(tables, principal) }, bytes);
    if (request > counted.request) for (const { author, bytes } of requestSizesAfter(tables, counted.request)) add(author, bytes);
    if (revision === counted.revision) return false;
    const { changes, upTo, more } = readChangesAfter(
      tables,
      toRevision(Math.max(counted.revision, floor)),
      revision,
      changesLimit,
    );
    // A principal that deletes environments helps to make space.
    const adding = changes.filter(({ kind }) => kind !== 'deleted');
    for (const [principal, own] of Map.groupBy(adding, ({ head }) => head.modifiedBy))
      add(
        principal,
        own.reduce((sum, { lengthBytes }) => sum + lengthBytes, 0),
      );
    this.#counted = { revision: upTo, request };
    return more;
  }
}

/** Keeps a promise in a map until it has settled, or a later one has replaced it. */
function asLast<T>(lasts: Map<string, Promise<unknown>>, key: string, promise: Promise<T>): Promise<T> {
  const end = (): void => void (lasts.get(key) === promise && lasts.delete(key));
  lasts.set(key, promise);
  promise.then(end, end);
  return promise;
}

export function spaceIn(tables: ReadTables): Space {
  return { stateBytes: readProgress(tables).stateBytes, quotaBytes: limitsOf(tables).quotaBytes };
}

function isLow({ stateBytes, quotaBytes }: Space): boolean {
  return 100 * stateBytes >= quotaBytes * spaceLowPercent;
}

/** Nearer to the reserve, the staged batches or a batch of requests alone could fill it. */
export function isFarFromReserve({ stateBytes, quotaBytes }: Space): boolean {
  return stateBytes + 2 * stagedMax.bytes < quotaBytes * reserveFromShare;
}
