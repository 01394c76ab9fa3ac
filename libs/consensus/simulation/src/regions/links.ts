import { type Destination, type Received, RegionError } from '@env-cli/federation';

import type { Member, MemberCluster } from './member.ts';
import type { Scheduler } from './scheduler.ts';

/** A message at the moment at which it leaves a member. */
export interface Sent {
  readonly from: Member;
  readonly to: MemberCluster;
  readonly method: string;
  readonly isResponse: boolean;
  readonly json: string;
}

/** A response, an error, or the end of a call. */
type Arrival = string | RegionError | null;

/** One reason for all calls, because the default one captures a stack. */
const gone = new RegionError('unreached', 'the connection broke');

/** The network between regions. A call delivers its responses in order, and none after a lost one. */
export class Links {
  delayMsMax = 100;
  /** The regions that no longer have their first address. */
  readonly movedTo = new Map<string, string>();
  readonly #scheduler: Scheduler;
  readonly #clusters: ReadonlyMap<string, MemberCluster>;
  readonly #inspect: (sent: Sent) => void;
  readonly #cuts = new Set<string>();
  readonly #breakers = new Set<() => void>();

  constructor(scheduler: Scheduler, clusters: ReadonlyMap<string, MemberCluster>, inspect: (sent: Sent) => void) {
    this.#scheduler = scheduler;
    this.#clusters = clusters;
    this.#inspect = inspect;
  }

  addressOf(region: string): string {
    return this.movedTo.get(region) ?? addressOf(region);
  }

  /** Drops the messages of one direction. Returns a function that ends the cut. */
  cut(from: string, to: string): () => void {
    this.#cuts.add(`${from} ${to}`);
    return () => this.#cuts.delete(`${from} ${to}`);
  }

  /** Cuts both directions between a region and others, which default to all. */
  isolate(name: string, others: readonly string[] = [...this.#clusters.keys()]): () => void {
    const ends = others.flatMap((other) => [this.cut(name, other), this.cut(other, name)]);
    return () => ends.forEach((end) => end());
  }

  heal(): void {
    this.#cuts.clear();
  }

  breakCalls(probability: number): void {
    for (const breakCall of this.#breakers) if (this.#scheduler.random.chance(probability)) breakCall();
  }

  async *call(from: Member, to: Destination, method: string, request: unknown, signal: AbortSignal): AsyncGenerator<Received> {
    const target = this.#clusters.get(to.name);
    if (target === undefined || !to.addresses.includes(this.addressOf(to.name))) throw gone;
    if (to.stay.length > 0 && !to.stay.some((name) => target.identity.jurisdictions.includes(name)))
      throw new RegionError('certificate', `the region ${to.name} lacks the jurisdiction`);
    const inbox = { arrivals: [] as Arrival[], wake: (): void => undefined };
    const arrive = (arrival: Arrival): void => {
      inbox.arrivals.push(arrival);
      inbox.wake();
    };
    const breakCall = (): void => arrive(gone);
    const served = new AbortController();
    const sent = { from, to: target, method, isResponse: false, json: JSON.stringify(request) };
    this.#inspect(sent);
    const respond = this.#channel(target, from.cluster, arrive, breakCall);
    const serve = (): void => this.#scheduler.spawn(this.#serve(sent, respond, served.signal));
    this.#channel(from.cluster, target, serve, breakCall)(sent.json);
    this.#breakers.add(breakCall);
    signal.addEventListener('abort', breakCall);
    try {
      for (;;) {
        signal.throwIfAborted();
        const arrival = inbox.arrivals.shift();
        if (arrival === null) return;
        if (arrival instanceof RegionError) throw arrival;
        if (arrival === undefined) await new Promise<void>((resolve) => (inbox.wake = resolve));
        else yield { peer: target.identity, body: JSON.parse(arrival) };
      }
    } finally {
      this.#breakers.delete(breakCall);
      signal.removeEventListener('abort', breakCall);
      served.abort(gone);
    }
  }

  async #serve(
    { from: caller, to, method, json: request }: Sent,
    respond: (arrival: Arrival) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const from = to.anyMember();
    try {
      for await (const body of from.handlers.get(method)!({ peer: caller.cluster.identity, body: JSON.parse(request) }, signal)) {
        const json = JSON.stringify(body);
        this.#inspect({ from, to: caller.cluster, method, isResponse: true, json });
        respond(json);
      }
      respond(null);
    } catch (error) {
      if (!(error instanceof RegionError)) throw error;
      respond(error);
    }
  }

  /** One direction of a call. The caller notices most losses soon, and the others only by its timeout. */
  #channel(
    from: MemberCluster,
    to: MemberCluster,
    deliver: (arrival: Arrival) => void,
    breakCall: () => void,
  ): (arrival: Arrival) => void {
    const scheduler = this.#scheduler;
    const { random } = scheduler;
    const link = `${from.name} ${to.name}`;
    let lastMs = 0;
    let isLost = false;
    return (arrival) => {
      if (isLost) return;
      lastMs = Math.max(lastMs, scheduler.nowMs + random.between(1, this.delayMsMax));
      scheduler.after(lastMs - scheduler.nowMs, () => {
        if (isLost) return;
        isLost = this.#cuts.has(link) || !from.isRunning || !to.isRunning;
        if (!isLost) deliver(arrival);
        else if (random.chance(0.9)) scheduler.after(random.below(3_000), breakCall);
      });
    };
  }
}

export function addressOf(region: string): string {
  return `${region}.example:7361`;
}
