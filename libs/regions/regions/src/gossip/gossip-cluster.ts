import { regionLimits } from '../limits.ts';
import { list, natural, object, type Of } from '../shape.ts';
import { PhiAccrualDetector, phiThreshold } from './phi-accrual.ts';

export const gossipShape = object({
  wallMs: natural,
  /** How long ago each other region was known to be alive. Ages need no common clock, and no counter that members would have to share. */
  ages: list(object({ region: natural, ageMs: natural }), regionLimits.knownRegionsMax),
});

/** What a member tells one of another region. */
export type Gossip = Of<typeof gossipShape>;

/** What a member believes about another region. It never decides about a home. */
export interface RegionHealth {
  /**
   * - `connection-broken`: it does not respond here, but other regions hear it.
   * - `lost`: the regions that respond here do not hear it either.
   * - `unreachable`: no region responds here, so this one can be the one that is cut off.
   */
  readonly state: 'healthy' | 'connection-broken' | 'lost' | 'unreachable';
  /** The suspicion that no region hears it. */
  readonly phi: number;
  /** Its clock is at least this far ahead of the own one, or behind it if negative. */
  readonly clockOffsetMs: number;
}

interface Known {
  /** Over its own responses, and over all news of it. */
  readonly direct: PhiAccrualDetector;
  readonly any: PhiAccrualDetector;
  /** -Infinity before the first one. */
  respondedMs: number;
  aliveMs: number;
  /** The last round that has brought news of it. */
  roundMs: number;
  clockOffsetMs: number;
}

/** A pause of the own process does not count as the silence of others for this many rounds. */
const doubtRounds = 3;
/** In intervals: after a longer pause, the detectors learn nothing from the gaps. */
const typicalPauseMax = 0.25;

/** What one member knows about the health of the other regions. All times are from its monotonic clock. */
export class GossipCluster {
  readonly #intervalMs: number;
  #known = new Map<number, Known>();
  #roundMs = Infinity;
  /** How late the last rounds began. */
  #latenessMs: readonly number[] = [];

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Call it once in each interval with the numbers of the other regions, and then ask them. */
  beginRound(regions: readonly number[], nowMs: number): void {
    this.#latenessMs = [...this.#latenessMs, this.#lateMs(nowMs)].slice(-doubtRounds);
    this.#roundMs = nowMs;
    const detector = (): PhiAccrualDetector => new PhiAccrualDetector(this.#intervalMs, nowMs);
    const never = { respondedMs: -Infinity, aliveMs: -Infinity, roundMs: -Infinity, clockOffsetMs: 0 };
    this.#known = new Map(
      regions.map((region) => [region, this.#known.get(region) ?? { direct: detector(), any: detector(), ...never }]),
    );
  }

  gossip(nowMs: number, wallMs: number): Gossip {
    const heard = [...this.#known].filter(([, { aliveMs }]) => aliveMs > -Infinity);
    return {
      wallMs: Math.floor(wallMs),
      ages: heard.map(([region, { aliveMs }]) => ({ region, ageMs: Math.ceil(nowMs - aliveMs) })),
    };
  }

  /** Takes the response of a region. Ages count from `askedMs`, so news that circles among regions never becomes younger. */
  receive(from: number, gossip: Gossip, at: { readonly askedMs: number; readonly nowMs: number; readonly wallMs: number }): void {
    const { askedMs, nowMs, wallMs } = at;
    const sender = this.#known.get(from);
    if (sender === undefined) return;
    const isTypical = this.#pausedMs(nowMs) < typicalPauseMax * this.#intervalMs;
    // News of a region that responds itself would only shorten the gaps.
    const news = gossip.ages.filter(({ region }) => this.#hasMissedRound(region, askedMs));
    for (const { region, ageMs } of [{ region: from, ageMs: 0 }, ...news]) {
      const known = this.#known.get(region)!;
      if (askedMs - ageMs <= known.aliveMs) continue;
      known.any.heard(askedMs - ageMs, nowMs, isTypical && known.roundMs < askedMs);
      known.aliveMs = askedMs - ageMs;
      known.roundMs = askedMs;
    }
    sender.direct.heard(askedMs, nowMs, isTypical);
    sender.respondedMs = Math.max(sender.respondedMs, askedMs);
    sender.clockOffsetMs = Math.max(0, gossip.wallMs - wallMs) + Math.min(0, gossip.wallMs - (wallMs - (nowMs - askedMs)));
  }

  /** Null before the first round with this region. */
  healthOf(region: number, nowMs: number): RegionHealth | null {
    const known = this.#known.get(region);
    if (known === undefined) return null;
    const atMs = nowMs - this.#pausedMs(nowMs);
    const responds = ({ direct }: Known): boolean => direct.phi(atMs) < phiThreshold;
    const facts = { phi: known.any.phi(atMs), clockOffsetMs: Math.round(known.clockOffsetMs) };
    if (facts.phi >= phiThreshold) return { ...facts, state: [...this.#known.values()].some(responds) ? 'lost' : 'unreachable' };
    // Another region can have heard it just before its loss.
    const hasOutlived = known.aliveMs > known.respondedMs + this.#intervalMs;
    return { ...facts, state: hasOutlived && !responds(known) ? 'connection-broken' : 'healthy' };
  }

  #hasMissedRound(region: number, askedMs: number): boolean {
    return (this.#known.get(region)?.respondedMs ?? Infinity) < askedMs - 1.5 * this.#intervalMs;
  }

  #lateMs(nowMs: number): number {
    return Math.max(0, nowMs - this.#roundMs - this.#intervalMs);
  }

  /** The time in which this member has recently not listened. */
  #pausedMs(nowMs: number): number {
    return this.#latenessMs.reduce((sum, ms) => sum + ms, this.#lateMs(nowMs));
  }
}
