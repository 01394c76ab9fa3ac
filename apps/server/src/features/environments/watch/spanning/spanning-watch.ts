import { setTimeout } from 'node:timers/promises';

import type { Identity } from '@env-cli/access';
import { RegionError } from '@env-cli/federation';
import {
  type Federation,
  hasAllNames,
  isHead,
  type Mark,
  type Placed,
  placedAround,
  placedAt,
  placedById,
  regionNumbered,
} from '@env-cli/regions';

import type { CallContext } from '../../../../calls/admission/call-context.ts';
import type { ResumePosition } from '../../../../calls/cursors/resume-token.ts';
import { invalid, Refused } from '../../../../calls/errors/refusal.ts';
import { homeOf, requireRejoined } from '../../../../calls/regions/placed-names.ts';
import type { Encoded } from '../../../../calls/requests/service-definition.ts';
import type { AccessControl } from '../../../../calls/rights/access-control.ts';
import { holderUnreached } from '../../spanning/slot-calls.ts';
import type { WatchScope } from '../scope.ts';
import type { Subscriber, WatchProgress } from '../subscriber.ts';
import { refusalOfScope, spannedSlots } from '../watched-copies.ts';
import { keyOfName, keyOfSegment, type LogTail, restId } from './log-tails.ts';
import { positionLost, type SlotChanges, type SlotQuery } from './slot-changes.ts';
import type { SlotLogs, Watched } from './slot-logs.ts';

/** The shortest time between two reads of a log by one watch. */
const pauseMs = 5;

/** What a watch needs of its stream. */
export interface SpanningHost {
  readonly logs: SlotLogs;
  readonly access: AccessControl;
  readonly admit: () => CallContext;
  /** Runs a read when the stream has space for its changes. */
  readonly limited: (work: () => Promise<void>) => Promise<void>;
  /** Queues changes with the present position, and resolves when the client has read them. */
  readonly send: (changes: readonly Encoded[]) => Promise<void>;
  readonly fail: (error: unknown) => void;
}

/** The slots of one placement that the watch follows in one log. All names of this region share a source. */
interface Source {
  readonly region: number;
  readonly ids: Set<number>;
  readonly tail: LogTail;
  readonly leave: () => void;
  isReading: boolean;
  /** The access rules of the last read. */
  rules: Pick<SlotChanges, 'accessVersion' | 'rightsHash'> | null;
  /** From the news before the last read. */
  nextEndMs?: number | undefined;
}

/**
 * A watch over several regions. Each slot has a position in the log of a region that holds it. A slot changes its log only after its
 * last change there was queued, so the changes of an environment stay in order.
 */
export class SpanningWatch implements Subscriber {
  readonly identity: Identity;
  readonly #host: SpanningHost;
  readonly #watched: Watched;
  readonly #positions = new Map<number, Mark>();
  readonly #sources = new Map<string, Source>();
  #startPositions: ReadonlyMap<number, Mark> = new Map();
  /** The positions before each message that the client has not read, oldest first. */
  readonly #unread = new Set<ReadonlyMap<number, Mark>>();
  #state: 'starting' | 'running' | 'ended' = 'starting';
  #checkedVersion = 0;
  /** The key in the tails that covers the scope. Null if only the ids of its slots do. */
  #key: number | null = null;
  /** Whether the scope has names outside of slots. */
  #hasRest = true;

  constructor(host: SpanningHost, watched: Watched, identity: Identity) {
    this.#host = host;
    this.#watched = watched;
    this.identity = identity;
  }

  get position(): ResumePosition {
    return {
      revision: this.#positions.get(restId)!.revision,
      slots: new Map([...this.#positions].filter(([id]) => id !== restId)),
    };
  }

  get scope(): WatchScope {
    return this.#watched.scope;
  }

  get subscription(): Subscriber['subscription'] {
    return this.#watched.subscription;
  }

  progressIn(name: string): WatchProgress | null {
    const { namespace } = this.scope;
    if (!this.#host.access.rightsOf(this.identity).allows('reveal', { namespace, name })) return null;
    const placed = placedAt(this.#federation, namespace, name)?.placement.id ?? restId;
    const id = this.#positions.has(placed) ? placed : restId;
    const [positions = this.#positions] = this.#unread;
    const { region, revision } = positions.get(id)!;
    const start = this.#startPositions.get(id);
    const home = region === this.#federation.number ? '' : regionNumbered(this.#federation, region)?.name;
    return { after: start?.region === region ? start.revision : 0, sent: home === undefined ? 0 : revision, home: home ?? '' };
  }

  /** Asks each region for its position. Without `from`, the watch begins with the next change. */
  async prepare(from: ResumePosition | null): Promise<void> {
    const federation = await this.#host.logs.parts.regions.known.newest(this.#host.admit().deadline);
    if (federation === null) throw invalid('start.span_regions', 'needs a region of a federation');
    requireRejoined(federation);
    const own = { region: federation.number, after: from?.revision ?? null };
    const slots = this.#slotsIn(federation).map((placed) => {
      const { id } = placed.placement;
      const mark = from?.slots.get(id);
      if (mark !== undefined) return { id, region: mark.region, after: mark.revision };
      return from !== null || hasAllNames(placed)
        ? { id, ...own }
        : { id, region: homeOf(federation, placed.placement, false).number, after: null };
    });
    if (from !== null && from.slots.size > 0)
      requireSameSlots(
        slots.map(({ id }) => id),
        from.slots,
      );
    const { scope } = this.#watched;
    const around = placedAround(federation, scope)?.placement;
    if (scope.name !== null) this.#key = keyOfName(scope.name);
    else if (around?.slot !== undefined) {
      this.#key = keyOfSegment(around, scope.prefix);
      this.#hasRest = isHead(around) && slots.length < around.slot.count;
    }
    const groups = Map.groupBy([{ id: restId, ...own }, ...slots], ({ id, region }) => this.#keyOf(id, region));
    const probes = [...groups.values()].map((group) =>
      this.#host.limited(async () => {
        if (this.#state !== 'ended')
          await this.#read(group[0]!.region, { slots: group, isProbe: true, skip: null }, () => undefined);
      }),
    );
    await Promise.all(probes);
  }

  run(): void {
    this.#state = 'running';
    this.#startPositions = new Map(this.#positions);
    this.#host.logs.watches.add(this);
    this.#advanceAll();
  }

  stop(): void {
    this.#state = 'ended';
    this.#host.logs.watches.delete(this);
    for (const { leave } of this.#sources.values()) leave();
    this.#sources.clear();
  }

  get #federation(): Federation {
    return this.#host.logs.parts.regions.known.recent!;
  }

  #slotsIn(federation: Federation): Placed[] {
    const { scope, view } = this.#watched;
    return spannedSlots(federation, scope, view, this.#host.access.rightsOf(this.identity));
  }

  #keyOf(id: number, region: number): string {
    return region === this.#federation.number ? '' : `${region} ${placedById(this.#federation, id)?.placement.slot?.head}`;
  }

  #sourceOf(id: number, region: number): Source {
    const key = this.#keyOf(id, region);
    const source: Source = this.#sources.get(key) ?? {
      region,
      ids: new Set(),
      isReading: false,
      rules: null,
      ...this.#host.logs.tails.join(region, (error) =>
        error === null ? this.#advance(source) : this.#host.fail(this.#failureOf(region, [...source.ids], error)),
      ),
    };
    this.#sources.set(key, source);
    return source;
  }

  #advanceAll(): void {
    for (const [key, source] of this.#sources) {
      if (source.ids.size > 0) this.#advance(source);
      else if (!source.isReading && this.#sources.delete(key)) source.leave();
    }
  }

  /** Skips the revisions without a change for this watch, and reads the log if others remain. */
  #advance(source: Source): void {
    const { region, ids, tail } = source;
    if (this.#state !== 'running' || source.isReading || tail.last === null) return;
    try {
      this.#checkSlots();
    } catch (error) {
      return this.#host.fail(error);
    }

    let isQuiet = tail.last.accessVersion <= (source.rules?.accessVersion ?? -1) && tail.last.nextEndMs === source.nextEndMs;
    source.nextEndMs = tail.last.nextEndMs;
    for (const id of ids) {
      const { revision } = this.#positions.get(id)!;
      if ((id !== restId || this.#hasRest) && !tail.isQuiet(id, this.#key ?? id, revision)) isQuiet = false;
      else if (revision < tail.last.upTo) this.#positions.set(id, { region, revision: tail.last.upTo });
    }
    if (!isQuiet) this.#follow(source).catch(this.#host.fail);
  }

  #checkSlots(): void {
    const federation = this.#federation;
    if (federation.version === this.#checkedVersion) return;
    this.#checkedVersion = federation.version;
    const refused = refusalOfScope(federation, this.#watched.scope, 'spans');
    if (refused !== null) throw refused;
    requireSameSlots(
      this.#slotsIn(federation).map(({ placement }) => placement.id),
      this.position.slots,
    );
  }

  async #follow(source: Source): Promise<void> {
    source.isReading = true;
    await this.#host.limited(async () => {
      const ids = [...source.ids];
      for (let skip: SlotQuery['skip'] = null; this.#state === 'running';) {
        const slots = ids.map((id) => ({ id, after: this.#positions.get(id)!.revision }));
        skip = await this.#read(source.region, { slots, isProbe: false, skip }, this.#host.send);
        if (skip === null) return;
      }
    });
    await setTimeout(pauseMs);
    source.isReading = false;
    this.#advanceAll();
  }

  /** Takes the positions and queues the changes in one step, so that no token is ahead of its message. Returns the next `skip`. */
  async #read(
    region: number,
    query: Omit<SlotQuery, 'ranges'>,
    send: (changes: readonly Encoded[]) => unknown,
  ): Promise<SlotQuery['skip']> {
    const ids = query.slots.map(({ id }) => id);
    const { changes, positions, skip, ...rules } = await this.#host.logs
      .read(this.#host.admit(), this.#watched, region, query)
      .catch((error: unknown) => {
        throw query.slots[0]!.after === null ? error : this.#failureOf(region, ids, error);
      });
    if (this.#state === 'ended') return null;
    if (!query.isProbe) this.#checkSlots();
    const source = this.#sourceOf(ids[0]!, region);
    if (rules.rightsHash !== (source.rules ?? rules).rightsHash) throw new Refused({ code: 'rights-changed' });
    source.rules = rules;
    const before = changes.length > 0 ? new Map(this.#positions) : null;
    for (const [at, id] of ids.entries()) {
      this.#positions.set(id, positions[at]!);
      source.ids.delete(id);
      this.#sourceOf(id, positions[at]!.region).ids.add(id);
    }
    if (before === null) return skip;
    this.#unread.add(before);
    await send(changes);
    this.#unread.delete(before);
    return skip;
  }

  /** A watch waits for a missing home. It does not wait for another region, because its slots change without that one. */
  #failureOf(number: number, ids: readonly number[], error: unknown): unknown {
    const federation = this.#federation;
    const isMissing = error instanceof RegionError || (error instanceof Refused && error.refusal.code === 'home-unreached');
    if (!isMissing) return error;
    const region = regionNumbered(federation, number);
    if (region === null) return positionLost('a region was removed or restored');
    if (number !== federation.number && !ids.some((id) => placedById(federation, id)?.placement.tenure.home === number))
      return positionLost(`the region ${region.name} does not respond, and is no longer the home`);
    return error instanceof RegionError ? holderUnreached(region, error.message) : error;
  }
}

function requireSameSlots(ids: readonly number[], followed: ReadonlyMap<number, Mark>): void {
  if (ids.length !== followed.size || !ids.every((id) => followed.has(id)))
    throw positionLost('a spread placement was created, removed or restricted');
}
