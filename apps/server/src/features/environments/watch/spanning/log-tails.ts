import { readNextEndMs } from '@env-cli/access';
import { changesAfter } from '@env-cli/environments';
import {
  admitRegion,
  destinationOf,
  envelopeOf,
  exchange,
  type Freshness,
  type LocalRegion,
  type Received,
  RegionError,
  requestOf,
} from '@env-cli/federation';
import { readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import {
  allPlaced,
  type Federation,
  follows,
  idShape,
  isExact,
  isSlot,
  type Mark,
  nameHash,
  type Placed,
  placedAt,
  type RegionIdentity,
  regionLimits,
  regionNumbered,
  type Scope,
  shape,
  stretchAfter,
} from '@env-cli/regions';

import { regionWaitMsMax } from '../../../../calls/reads/known-federation.ts';
import { barrierOf } from '../../../../calls/regions/placed-names.ts';
import type { MemberRegion } from '../../../../calls/regions/region.ts';
import type { Member } from '../../../../member/member.ts';

const { list, natural, nullable, object } = shape;

/** Limits for one read of the change log. */
const readLimit = { rowsMax: 4_000, bytesMax: 4 * 1024 * 1024 } as const;
/** A question without news returns after this time. */
const pollMsMax = 2_000;
/** The pause between two questions, so that changes share them. */
const pauseMs = 10;
/** Names share this many keys. A key tells nothing about a name. */
const nameKeyCount = 16_384;

/** Stands for the names of this region that belong to no slot. */
export const restId = 0;

const questionShape = object({ federation: idShape, to: natural, after: nullable(natural), version: natural });
const newsShape = object({
  /** The news cover the revisions after `from`, up to `upTo`. */
  from: natural,
  upTo: natural,
  /** The ids of the slots and the keys of the names that have changed. */
  keys: list(natural, nameKeyCount + regionLimits.knownPlacementsMax + 1),
  accessVersion: natural,
  /** The next end of a grant or a token, which changes rights without a new version. */
  nextEndMs: natural,
  version: natural,
  /** The slots that the region holds, and since which revision. Null if the version of its federation is the same. */
  held: nullable(list(object({ id: natural, from: natural }), regionLimits.knownPlacementsMax)),
});
type Question = shape.Of<typeof questionShape>;
type News = shape.Of<typeof newsShape>;

export function keyOfName(name: string): number {
  return 1 + (nameHash(name) % nameKeyCount);
}

/** The key of all names below the first segment after a prefix. Null if `names` ends within that segment. */
export function keyOfSegment({ prefix }: Scope, names: string): number | null {
  const end = names.indexOf('/', prefix.length);
  return end === -1 ? null : keyOfName(names.slice(0, end + 1));
}

/** The present state of a copy in the log of its source, if a watch continues there. Only its own region follows a working copy. */
export function sourceOf({ number }: Federation, { placement, holding }: Placed, isOwn: boolean): Mark | null {
  if (holding.kind !== 'copy' || !isExact(holding) || !follows(holding, placement.tenure) || holding.source === number)
    return null;
  return isOwn && holding.problem === null ? null : { region: holding.source, revision: holding.position };
}

/** What has changed lately in the log of one region, without names and values. */
export class LogTail {
  /** Each gets null after news, and the error that ends the tail. */
  readonly listeners = new Set<(error: unknown) => void>();
  /** Null before the first news. */
  last: News | null = null;
  readonly #changedAt = new Map<number, number>();
  #since = 0;
  #heldFrom = new Map<number, number>();

  add(news: News): void {
    if (news.from !== this.last?.upTo) this.#since = news.from;
    for (const key of news.keys) this.#changedAt.set(key, news.upTo);
    if (news.held !== null) this.#heldFrom = new Map(news.held.map(({ id, from }) => [id, from])).set(restId, 0);
    this.last = news;
  }

  /** Whether the region has kept a slot since a revision, without a change of `key`. */
  isQuiet(id: number, key: number, after: number): boolean {
    return Math.max(this.#since, this.#heldFrom.get(id) ?? Infinity, this.#changedAt.get(key) ?? 0) <= after;
  }
}

/** Follows the logs that the watches of this member need, with one call for each region. An idle watch therefore costs no call. */
export class LogTails {
  readonly #local: LocalRegion;
  readonly #member: Member;
  readonly #tails = new Map<number, { readonly tail: LogTail; readonly stop: AbortController }>();

  constructor(region: MemberRegion, member: Member) {
    this.#local = region.local;
    this.#member = member;
    region.serve('tail', (request, signal) => this.#serve(request, signal));
  }

  join(number: number, listener: (error: unknown) => void): { readonly tail: LogTail; readonly leave: () => void } {
    const known = this.#tails.get(number);
    const { tail, stop } = known ?? { tail: new LogTail(), stop: new AbortController() };
    const end = (): void => {
      if (!stop.signal.aborted) this.#tails.delete(number);
      stop.abort();
    };
    tail.listeners.add(listener);
    if (known === undefined) {
      this.#tails.set(number, { tail, stop });
      this.#follow(number, tail, stop.signal).catch((error: unknown) => {
        end();
        for (const notify of tail.listeners) notify(error);
      });
    }
    return { tail, leave: () => void (tail.listeners.delete(listener) && tail.listeners.size === 0 && end()) };
  }

  async #follow(number: number, tail: LogTail, signal: AbortSignal): Promise<void> {
    const local = this.#local;
    for (; ; await local.pause(pauseMs, signal)) {
      const federation = (await local.federation('any'))!;
      const region = regionNumbered(federation, number);
      if (region === null) throw new RegionError('unknown-region', 'it was removed or restored');
      const request = { ...envelopeOf(federation, region), after: tail.last?.upTo ?? null, version: tail.last?.version ?? 0 };
      const call = {
        to: destinationOf(region),
        method: 'tail',
        request,
        response: newsShape,
        timeoutMs: pollMsMax + regionWaitMsMax,
      };
      tail.add(await (number === federation.number ? this.#news(request, null, signal) : exchange(local, call)));
      for (const notify of tail.listeners) notify(null);
    }
  }

  async *#serve({ peer, body }: Received, signal: AbortSignal): AsyncGenerator<News> {
    yield await this.#news(requestOf(questionShape, body), peer, signal);
  }

  /** `peer` is null for this region. */
  async #news(question: Question, peer: RegionIdentity | null, signal: AbortSignal): Promise<News> {
    const local = this.#local;
    const untilMs = performance.now() + pollMsMax;
    const endPrompt = this.#member.applyPromptly();
    try {
      for (let freshness: Freshness = 'strong'; ; freshness = 'any') {
        const { appliedCount } = local;
        const news = await local.read(freshness, (state, tables) =>
          newsIn(peer === null ? state! : admitRegion(state, question, peer), tables, question, peer),
        );
        if (news.upTo !== question.after || news.held !== null || performance.now() >= untilMs) return news;
        await local.advanced(appliedCount, Math.max(1, untilMs - performance.now()), signal);
      }
    } finally {
      endPrompt();
    }
  }
}

function newsIn(federation: Federation, tables: ReadTables, { after, version }: Question, peer: RegionIdentity | null): News {
  const { revision, accessVersion } = readProgress(tables);
  const isShown = ({ placement }: Placed): boolean =>
    isSlot(placement) && (peer === null || barrierOf(federation, placement, peer) === undefined);
  const result = changesAfter(tables, toRevision(after ?? revision), readLimit);
  const { changes, upTo } = result.kind === 'refused' ? { changes: [], upTo: revision } : result;
  const keys = changes.flatMap(({ namespace, name }) => {
    const placed = placedAt(federation, namespace, name);
    if (placed !== null && isShown(placed))
      return [placed.placement.id, keyOfName(name), keyOfSegment(placed.placement, name) ?? keyOfName(name)];
    return peer === null ? [restId, keyOfName(name)] : [];
  });
  const held =
    version === federation.version
      ? null
      : allPlaced(federation).filter(
          (placed) =>
            isShown(placed) &&
            stretchAfter(placed, revision)?.to === Infinity &&
            sourceOf(federation, placed, peer === null) === null,
        );
  return {
    from: result.kind === 'refused' ? revision : (after ?? revision),
    upTo,
    keys: [...new Set(keys)],
    accessVersion,
    nextEndMs: readNextEndMs(tables, Date.now() + 1) ?? 0,
    version: federation.version,
    held: held?.map(({ placement }) => ({ id: placement.id, from: placement.held!.fromRevision })) ?? null,
  };
}
