import type { PeerMessage } from '@env-cli/raft';

/**
 * Upper bounds of the histogram buckets in seconds: from two processes on one machine to a slow connection between continents.
 */
const bucketsSeconds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5];

/** After this time without a reply, another heartbeat is measured. */
const replyMsMax = 5_000;

/** The round trips to one member. */
class PeerRoundTrips {
  readonly #counts = bucketsSeconds.map(() => 0);
  #count = 0;
  #sumSeconds = 0;
  /** The heartbeat that is being measured. One at a time is enough and costs very little. */
  #open: { readonly round: number; readonly sentMs: number } | null = null;

  sent(round: number, nowMs: number): void {
    if (this.#open !== null && nowMs - this.#open.sentMs < replyMsMax) return;
    this.#open = { round, sentMs: nowMs };
  }

  replied(round: number, nowMs: number): void {
    if (this.#open === null || round < this.#open.round) return;
    const { round: measured, sentMs } = this.#open;
    this.#open = null;
    // The reply to the measured heartbeat was lost. The reply to a later one does not give its duration.
    if (round !== measured) return;
    const seconds = (nowMs - sentMs) / 1_000;
    this.#count++;
    this.#sumSeconds += seconds;
    // Prometheus buckets are cumulative.
    for (const [place, bound] of bucketsSeconds.entries()) if (seconds <= bound) this.#counts[place]!++;
  }

  figures(peer: number): [string, number][] {
    const series = (part: string, labels = ''): string => `peer_round_trip_seconds_${part}{peer="${peer}"${labels}}`;
    return [
      ...bucketsSeconds.map((bound, place): [string, number] => [series('bucket', `,le="${bound}"`), this.#counts[place]!]),
      [series('bucket', ',le="+Inf"'), this.#count],
      [series('sum'), this.#sumSeconds],
      [series('count'), this.#count],
    ];
  }
}

/**
 * Measures the round trips of heartbeats from this member, while it is the leader, to the others. Replies to heartbeats do not
 * wait for the disk.
 */
export class RoundTrips {
  readonly #peers = new Map<number, PeerRoundTrips>();

  sent(to: number, message: PeerMessage, nowMs: number): void {
    if (message.kind === 'heartbeat') this.#of(to).sent(message.round, nowMs);
  }

  received(from: number, message: PeerMessage, nowMs: number): void {
    if (message.kind === 'heartbeat-reply') this.#peers.get(from)?.replied(message.round, nowMs);
  }

  /** Returns the metrics of these members only, so that those of removed members disappear. Names have no prefix. */
  figures(members: Iterable<number>): Record<string, number> {
    return Object.fromEntries([...members].flatMap((member) => this.#peers.get(member)?.figures(member) ?? []));
  }

  #of(member: number): PeerRoundTrips {
    const known = this.#peers.get(member) ?? new PeerRoundTrips();
    this.#peers.set(member, known);
    return known;
  }
}
