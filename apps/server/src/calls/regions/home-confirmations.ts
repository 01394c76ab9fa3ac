import { setTimeout } from 'node:timers/promises';

import {
  admitRegion,
  destinationOf,
  envelopeOf,
  exchange,
  type LocalRegion,
  type Received,
  requestOf,
} from '@env-cli/federation';
import { readProgress, revisionAtTime } from '@env-cli/keyspace';
import { type Copy, delayMsOf, type Federation, idShape, placedById, type Region, regionLimits, shape } from '@env-cli/regions';

import type { MonotonicMs } from '../../member/member.ts';
import { regionWaitMsMax } from '../reads/known-federation.ts';
import type { MemberRegion } from './region.ts';
import { repeatIfLost } from './lost-member.ts';

const { list, natural, object, optional } = shape;
const { knownPlacementsMax } = regionLimits;
const questionShape = object({ federation: idShape, to: natural, ids: list(natural, knownPlacementsMax) });
const dueShape = object({ delayMs: natural, revision: natural });
const homeShape = object({ id: natural, epoch: natural, due: optional(dueShape) });
const responseShape = object({ revision: natural, homes: list(homeShape, knownPlacementsMax) });

/** Reads within this time share a question. No question waits for the previous one, which would cost a second round trip. */
const gatherMs = 4;

/** After `askedMs`, a region was the home in this epoch, and `revision` was its newest one. */
export interface Confirmation {
  readonly askedMs: MonotonicMs;
  readonly epoch: number;
  readonly revision: number;
  /** For a copy with a delay: the newest revision that was so old by the clock of the home. */
  readonly due?: shape.Of<typeof dueShape>;
}

interface Remembered {
  /** The newest time for which the copy is known to have all writes. */
  currentAtMs: MonotonicMs;
  askedMs: MonotonicMs;
  /** The oldest confirmation that the copy has not reached. The newest one could stay ahead of it for ever. */
  ahead: Confirmation | null;
}

/** Asks homes for their newest revisions, and knows from the responses how current each copy is. */
export class HomeConfirmations {
  readonly #local: LocalRegion;
  /** The questions that are not sent yet, by the number of the home. */
  readonly #gathering = new Map<number, { readonly ids: Set<number>; readonly confirmed: Promise<Map<number, Confirmation>> }>();
  readonly #remembered = new Map<number, Remembered>();

  constructor(region: MemberRegion) {
    this.#local = region.local;
    region.serve('confirm', (request) => this.#serve(request));
  }

  /** Null if the region is not the home of the placement. Rejects with a `RegionError`. */
  async ask(federation: Federation, home: Region, id: number): Promise<Confirmation | null> {
    let question = this.#gathering.get(home.number);
    if (question === undefined) {
      const ids = new Set<number>();
      question = { ids, confirmed: this.#send(federation, home, ids) };
      this.#gathering.set(home.number, question);
    }
    question.ids.add(id);
    const remembered = this.#of(id);
    remembered.askedMs = performance.now();
    const confirmation = (await question.confirmed).get(id) ?? null;
    if (remembered.ahead?.epoch !== confirmation?.epoch) remembered.ahead = confirmation;
    return confirmation;
  }

  /** Asks for later reads, unless a question has begun since `sinceMs`. */
  askAhead(federation: Federation, home: Region, id: number, sinceMs: MonotonicMs): void {
    // A read that needs the response asks itself, and reports the failure.
    if (this.#of(id).askedMs < sinceMs) this.ask(federation, home, id).catch(() => undefined);
  }

  /** The copy has all writes that were acknowledged before the returned time. `own` is the response to the question of the caller. */
  currentAtMs(id: number, copy: Copy, own: Confirmation | null): MonotonicMs {
    const remembered = this.#of(id);
    for (const confirmation of [remembered.ahead, own]) {
      if (confirmation?.epoch !== copy.epoch || confirmation.revision > copy.position) continue;
      remembered.currentAtMs = Math.max(remembered.currentAtMs, confirmation.askedMs);
      if (confirmation === remembered.ahead) remembered.ahead = null;
    }
    return remembered.currentAtMs;
  }

  #of(id: number): Remembered {
    let remembered = this.#remembered.get(id);
    if (remembered === undefined) {
      if (this.#remembered.size >= knownPlacementsMax) this.#remembered.clear();
      remembered = { currentAtMs: -Infinity, askedMs: -Infinity, ahead: null };
      this.#remembered.set(id, remembered);
    }
    return remembered;
  }

  async #send(federation: Federation, home: Region, ids: ReadonlySet<number>): Promise<Map<number, Confirmation>> {
    await setTimeout(gatherMs);
    this.#gathering.delete(home.number);
    const askedMs = performance.now();
    const send = (): Promise<shape.Of<typeof responseShape>> =>
      exchange(this.#local, {
        to: { ...destinationOf(home), isRepeatable: true },
        method: 'confirm',
        request: { ...envelopeOf(federation, home), ids: [...ids] },
        response: responseShape,
        timeoutMs: askedMs + regionWaitMsMax - performance.now(),
      });
    const { revision, homes } = await repeatIfLost(askedMs + regionWaitMsMax, send);
    return new Map(homes.map(({ id, ...tenure }) => [id, { ...tenure, askedMs, revision }]));
  }

  async *#serve({ peer, body }: Received): AsyncGenerator<shape.Of<typeof responseShape>> {
    const question = requestOf(questionShape, body);
    yield await this.#local.read('strong', (state, tables) => {
      const federation = admitRegion(state, question, peer);
      const progress = readProgress(tables);
      const wallMs = this.#local.ports.clock.wallMs();
      const dueByDelay = new Map<number, number>();
      const homes = question.ids.flatMap((id) => {
        const placed = placedById(federation, id);
        if (placed?.holding.kind !== 'home') return [];
        const { epoch } = placed.holding;
        const delayMs = delayMsOf(placed.placement.settings, peer.name);
        if (delayMs === 0) return [{ id, epoch }];
        if (!dueByDelay.has(delayMs)) dueByDelay.set(delayMs, revisionAtTime(tables, progress, wallMs - delayMs));
        return [{ id, epoch, due: { delayMs, revision: dueByDelay.get(delayMs)! } }];
      });
      return { revision: progress.revision, homes };
    });
  }
}
