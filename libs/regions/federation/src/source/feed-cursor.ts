import { readChangesAfter, readProgress, type ReadTables, revisionAtTime, toRevision } from '@env-cli/keyspace';
import {
  delayMsOf,
  type Federation,
  isHead,
  type KnownPlacement,
  type NameRange,
  placedAt,
  type RegionIdentity,
} from '@env-cli/regions';

import { batchesOf, positionBefore } from '../batches.ts';
import type { RequestOf, ResponseOf, SentChange } from '../messages.ts';
import { pageLimits, readPage } from '../pages.ts';
import type { RegionPorts } from '../ports.ts';
import { RegionError } from '../region-error.ts';
import { admitRegion, ownTenure, sendable } from './admission.ts';
import { FeedStop, type Sending, sentChange, sentState } from './sent-changes.ts';

export interface FeedStep {
  /** Empty if at most the position has moved. */
  readonly messages: readonly ResponseOf<'feed'>[];
  /** `idle`: there is nothing more until the state advances. `end`: the fill or a tenure has ended. */
  readonly next: 'more' | 'idle' | 'end';
}

/** The time up to which a copy with a delay may have changes. */
export function dueTimeMs({ delayMs, releasedMs }: Pick<RequestOf<'feed'>, 'delayMs' | 'releasedMs'>, wallMs: number): number {
  return delayMs === 0 ? Infinity : Math.max(wallMs - delayMs, releasedMs);
}

export function dueRevision(tables: ReadTables, timeMs: number): number {
  const progress = readProgress(tables);
  return timeMs === Infinity ? progress.revision : revisionAtTime(tables, progress, timeMs);
}

/**
 * The place of one receiver in the change log and in a fill. It exists only during the call, so a lost region costs nothing here.
 *
 * A fill reads each page at the position of the feed. The receiver therefore needs no rule for which of two states is newer.
 */
export class FeedCursor {
  position: number;
  /** False if the feed has only heads of spread placements. It then needs no changes. */
  hasNames = true;
  readonly #ports: RegionPorts;
  readonly #peer: RegionIdentity;
  readonly #request: RequestOf<'feed'>;
  readonly #positions: ReadonlyMap<number, number>;
  #range: NameRange | null;
  /** The result of the checks for one version of the federation. */
  #checked: { readonly version: number; readonly end: number; readonly first: KnownPlacement } | null = null;

  /** The request must name at least one placement. */
  constructor(ports: RegionPorts, peer: RegionIdentity, request: RequestOf<'feed'>) {
    this.#ports = ports;
    this.#peer = peer;
    this.#request = request;
    this.#positions = new Map(request.placements.map(({ id, position }) => [id, position]));
    this.#range = request.fill?.range ?? null;
    this.position = Math.min(...this.#positions.values());
  }

  /** Reads the next messages. Throws `FeedStop` or a `RegionError`. */
  step(state: Federation | null, tables: ReadTables): FeedStep {
    const request = this.#request;
    const federation = admitRegion(state, request, this.#peer);
    const { end, first } = this.#check(federation);
    const sending = { tables, federation, keys: this.#ports.keys, receiver: request };
    const relayRevision = request.fill?.relayRevision ?? null;
    if ((relayRevision ?? this.position) < readProgress(tables).floor)
      throw new FeedStop(request.placements.find(({ position }) => position <= this.position)!.id, 'compacted');
    if (relayRevision !== null) return this.#states(sending, first, relayRevision, []);

    const bound = Math.min(end, dueRevision(tables, dueTimeMs(request, this.#ports.clock.wallMs())));
    if (!this.hasNames) this.position = Math.max(this.position, bound);
    const changes = this.position < bound ? this.#changes(sending, bound) : [];
    const hasMore = this.position < bound;
    const isFilling = this.#range !== null && !hasMore && this.position <= end;
    const batches = changes.length > 0 || isFilling ? batchesOf(changes) : [];
    const messages = batches.map(
      (batch, at) => ({ kind: 'changes', position: positionBefore(batches[at + 1], this.position), changes: batch }) as const,
    );
    if (isFilling) return this.#states(sending, first, this.position, messages);
    return { messages, next: hasMore ? 'more' : this.position >= end ? 'end' : 'idle' };
  }

  #check(federation: Federation): { readonly end: number; readonly first: KnownPlacement } {
    if (this.#checked?.version === federation.version) return this.#checked;
    const { placements, fill } = this.#request;
    let end = Infinity;
    const checked = placements.map(({ id, epoch }) => {
      const placed = sendable(federation, id, this.#peer);
      if (placed === null) throw new FeedStop(id, 'excluded');
      if (fill?.relayRevision == null) {
        const tenure = ownTenure(federation, placed, epoch);
        if (tenure === null) throw new FeedStop(id, 'compacted');
        end = Math.min(end, tenure.end);
        // The receiver learns of a longer delay later than the home. It must get no write in the meantime.
        if (tenure.end === Infinity && this.#request.delayMs < delayMsOf(placed.placement.settings, this.#peer.name))
          throw new RegionError('not-ready', 'the delay of the copy has changed');
      } else if (fill.relayRevision < placed.placement.held!.fromRevision) throw new FeedStop(id, 'compacted');
      return placed.placement;
    });
    // The slots of a placement share one report.
    for (const scope of this.#checked === null ? new Map(checked.map((each) => [each.slot?.head ?? each.id, each])).values() : [])
      this.#ports.report({ kind: fill === null ? 'feed' : 'fill', region: this.#peer.name, scope });
    this.hasNames = !checked.every(isHead);
    this.#checked = { version: federation.version, end, first: checked[0]! };
    return this.#checked;
  }

  #changes(sending: Sending, bound: number): SentChange[] {
    const batch = readChangesAfter(sending.tables, toRevision(this.position), toRevision(bound), pageLimits);
    const changes: SentChange[] = [];
    for (const change of batch.changes) {
      if (change.revision > bound) break;
      const placement = placedAt(sending.federation, change.namespace, change.name)?.placement;
      if (placement !== undefined && change.revision > (this.#positions.get(placement.id) ?? Infinity))
        changes.push(sentChange(sending, placement, change));
    }
    this.position = Math.min(batch.upTo, bound);
    return changes;
  }

  #states(sending: Sending, placement: KnownPlacement, revision: number, before: FeedStep['messages']): FeedStep {
    const range = this.#range!;
    const { environments, next } = readPage(sending.tables, placement, range, revision);
    const states = environments.map((environment) => sentState(sending, placement, environment));
    if (next !== null) this.#range = { ...range, after: next };
    return { messages: [...before, { kind: 'states', upTo: next, states }], next: next === null ? 'end' : 'more' };
  }
}
