import type { MemberId, PeerMessage } from '@env-cli/raft';
import type { Forward, ForwardReply, Hello, DiskClaims } from '@env-cli/replica';

import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

/** The quality of the network. Each probability applies to one message. */
export interface NetworkConditions {
  readonly lossProbability: number;
  readonly duplicateProbability: number;
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** The probability that a message takes up to 20 times as long. */
  readonly slowProbability: number;
}

export const reliableNetwork: NetworkConditions = {
  lossProbability: 0,
  duplicateProbability: 0,
  delayMsMin: 0.2,
  delayMsMax: 1,
  slowProbability: 0,
};

/** An unreliable network for a limited time. */
export function unreliableNetwork(random: Random, electionMs: number): NetworkConditions {
  return {
    lossProbability: random.pick([0.05, 0.3]),
    duplicateProbability: random.pick([0, 0.2]),
    delayMsMin: 0.2,
    delayMsMax: random.pick([0.05, 0.3, 1]) * electionMs,
    slowProbability: 0.1,
  };
}

export const peerMessageKinds = [
  'pre-vote-request',
  'pre-vote-reply',
  'vote-request',
  'vote-reply',
  'append',
  'append-accepted',
  'append-rejected',
  'commit',
  'committed',
  'heartbeat',
  'heartbeat-reply',
  'read-request',
  'read-reply',
  'snapshot',
  'timeout-now',
  'stale-term',
] as const satisfies readonly PeerMessage['kind'][];

/** The delivery of a message, or the reason why it failed. */
export interface MessageRecord {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly kind: PeerMessage['kind'];
  readonly sentMs: number;
  readonly arrivesMs: number;
  readonly fate: 'arrived' | 'lost' | 'cut';
}

/** The part of a hello that the simulator needs. */
export type Introduction = Pick<Hello, 'memberId' | 'diskId' | 'startNonce' | 'found'>;

/** Receives messages for a member. */
export interface Listener {
  received(from: MemberId, hello: Introduction, message: PeerMessage): void;
  claimed(from: MemberId, hello: Introduction, claims: DiskClaims): void;
  forwarded(from: MemberId, forward: Forward): void;
  forwardReplied(from: MemberId, reply: ForwardReply): void;
  forwardsBroken(to: MemberId): void;
}

/** The network between the members. It can lose, duplicate, delay and reorder messages, and it can be partitioned. */
export class Network {
  conditions: NetworkConditions = reliableNetwork;
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #listeners = new Map<MemberId, Listener>();
  /** Cut links, by {@link linkKey}. */
  readonly #cuts = new Set<number>();
  /**
   * Connections for forwarded batches. The number increases when a connection breaks, and messages of the old connection are
   * dropped.
   */
  readonly #connections = new Map<number, number>();
  /** Links with an additional delay in milliseconds, by {@link linkKey}. */
  readonly #slowLinks = new Map<number, number>();
  /** The maximum additional delay for each kind of message, in milliseconds. */
  readonly #slowKinds = new Map<PeerMessage['kind'], number>();
  readonly counts = { sent: 0, lost: 0, doubled: 0, slowed: 0, overtaken: 0, cut: 0 };
  /** The number of the last message that arrived on each link. Detects reordered messages. */
  readonly #arrived = new Map<number, number>();
  readonly #watch: ((carried: MessageRecord) => void) | null;

  /** `watch` is called for every message between the cores, after its delivery or loss. */
  constructor(timeline: Timeline, random: Random, watch: ((carried: MessageRecord) => void) | null = null) {
    this.#timeline = timeline;
    this.#random = random;
    this.#watch = watch;
  }

  attach(member: MemberId, listener: Listener): void {
    this.#listeners.set(member, listener);
  }

  /** Cuts one direction of a link. */
  cut(from: MemberId, to: MemberId): void {
    this.#cuts.add(linkKey(from, to));
    this.#breakForwards(from, to);
    this.#breakForwards(to, from);
  }

  /** Delays all messages of a link by `byMs`. 0 ends the delay. */
  slowDown(from: MemberId, to: MemberId, byMs: number): void {
    this.#slowLinks.set(linkKey(from, to), byMs);
  }

  /** Delays all messages of a kind by up to `byMsMax`. 0 ends the delay. */
  delayKind(kind: PeerMessage['kind'], byMsMax: number): void {
    this.#slowKinds.set(kind, byMsMax);
  }

  /** Ends all additional delays. */
  clearDelays(): void {
    this.#slowLinks.clear();
    this.#slowKinds.clear();
  }

  /** Restores both directions of a link. */
  reconnect(a: MemberId, b: MemberId): void {
    this.#cuts.delete(linkKey(a, b));
    this.#cuts.delete(linkKey(b, a));
  }

  /** Returns false if no link was cut. */
  heal(): boolean {
    const any = this.#cuts.size > 0;
    this.#cuts.clear();
    return any;
  }

  connected(from: MemberId, to: MemberId): boolean {
    return this.#cuts.size === 0 || !this.#cuts.has(linkKey(from, to));
  }

  /** Breaks the connections of a crashed member. */
  died(member: MemberId): void {
    for (const other of this.#listeners.keys()) {
      if (other === member) continue;
      this.#breakForwards(other, member);
      this.#breakForwards(member, other);
    }
  }

  send(from: MemberId, hello: Introduction, to: MemberId, message: PeerMessage): void {
    this.#transmit(from, to, message.kind, (listener) => listener.received(from, hello, message));
    if (this.#random.chance(this.conditions.duplicateProbability)) {
      this.counts.doubled++;
      this.#transmit(from, to, message.kind, (listener) => listener.received(from, hello, message));
    }
  }

  /** Sends the claims of a member about its own disk. */
  sendClaims(from: MemberId, hello: Introduction, to: MemberId, claims: DiskClaims): void {
    this.#transmit(from, to, null, (listener) => listener.claimed(from, hello, claims));
  }

  /** Forwards a batch on a connection. It is lost only if the connection breaks, and both ends are notified. */
  forward(from: MemberId, to: MemberId, forward: Forward): boolean {
    if (!this.connected(from, to) || !this.connected(to, from)) return false;
    this.#onConnection(from, to, (listener) => listener.forwarded(from, forward));
    return true;
  }

  replyToForward(from: MemberId, to: MemberId, reply: ForwardReply): void {
    this.#onConnection(from, to, (listener) => listener.forwardReplied(from, reply));
  }

  /** Draws the delay of a message. */
  delayMs(): number {
    const { delayMsMin, delayMsMax, slowProbability } = this.conditions;
    const delayMs = this.#random.span(delayMsMin, delayMsMax);
    if (!this.#random.chance(slowProbability)) return delayMs;
    this.counts.slowed++;
    return delayMs * this.#random.span(1, 20);
  }

  #transmit(from: MemberId, to: MemberId, kind: PeerMessage['kind'] | null, deliver: (listener: Listener) => void): void {
    const number = ++this.counts.sent;
    const sentMs = this.#timeline.nowMs;
    if (this.#random.chance(this.conditions.lossProbability)) {
      this.counts.lost++;
      if (kind !== null) this.#watch?.({ from, to, kind, sentMs, arrivesMs: sentMs, fate: 'lost' });
      return;
    }
    this.#timeline.after(this.delayMs() + this.#heldMs(from, to, kind), 'delivery', () => {
      const listener = this.#listeners.get(to);
      const arrives = this.connected(from, to);
      if (kind !== null)
        this.#watch?.({ from, to, kind, sentMs, arrivesMs: this.#timeline.nowMs, fate: arrives ? 'arrived' : 'cut' });
      if (!arrives) {
        this.counts.cut++;
        return;
      }
      const last = this.#arrived.get(linkKey(from, to)) ?? 0;
      if (number < last) this.counts.overtaken++;
      else this.#arrived.set(linkKey(from, to), number);
      if (listener !== undefined) deliver(listener);
    });
  }

  #heldMs(from: MemberId, to: MemberId, kind: PeerMessage['kind'] | null): number {
    if (this.#slowLinks.size === 0 && this.#slowKinds.size === 0) return 0;
    const byMsMax = kind === null ? 0 : (this.#slowKinds.get(kind) ?? 0);
    return (this.#slowLinks.get(linkKey(from, to)) ?? 0) + (byMsMax === 0 ? 0 : this.#random.span(0, byMsMax));
  }

  #onConnection(from: MemberId, to: MemberId, deliver: (listener: Listener) => void): void {
    const connection = this.#connectionOf(from, to);
    this.#timeline.after(this.delayMs() + this.#heldMs(from, to, null), 'delivery', () => {
      const listener = this.#listeners.get(to);
      if (listener !== undefined && connection === this.#connectionOf(from, to)) deliver(listener);
    });
  }

  #connectionOf(a: MemberId, b: MemberId): number {
    return this.#connections.get(pair(a, b)) ?? 0;
  }

  #breakForwards(at: MemberId, to: MemberId): void {
    this.#connections.set(pair(at, to), this.#connectionOf(at, to) + 1);
    this.#timeline.after(this.delayMs(), 'delivery', () => this.#listeners.get(at)?.forwardsBroken(to));
  }
}

function linkKey(from: MemberId, to: MemberId): number {
  return from * 1024 + to;
}

function pair(a: MemberId, b: MemberId): number {
  return a < b ? linkKey(a, b) : linkKey(b, a);
}
