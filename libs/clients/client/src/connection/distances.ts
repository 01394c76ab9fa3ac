import { create } from '@bufbuild/protobuf';
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from '@env-cli/wire';

import { boundsFrom } from '../calls/bounds.ts';
import type { Channel } from './channel.ts';

/** Members whose round trips differ by less than this are equally near. Zones of one region are a few milliseconds apart. */
const equalWithinMs = 10;

/** The shortest of several round trips counts, because load only makes them longer. */
const checksPerMember = 3;

/** The time between two measurements doubles between these limits, and starts again after a change in the cluster. */
const intervalMsMin = 1_000;
const intervalMsMax = 60_000;

/** A member that responded to a health check. */
export interface Distance {
  readonly address: string;
  readonly roundTripMs: number;
  /** Whether the member knows a leader and has caught up. */
  readonly isHealthy: boolean;
}

/** Measures a connected member with health checks, which need no rights. Returns null if it does not respond. */
export async function measureDistance(channel: Channel, timeoutMs: number, signal: AbortSignal): Promise<Distance | null> {
  const { check } = Health.method;
  let roundTripMs = Infinity;
  let isHealthy = false;
  for (let count = 0; count < checksPerMember; count++) {
    const startMs = performance.now();
    const response = await channel.unary(check, create(check.input), boundsFrom(timeoutMs, signal)).catch(() => null);
    if (response === null) return null;
    roundTripMs = Math.min(roundTripMs, performance.now() - startMs);
    isHealthy = response.status === ServingStatus.SERVING;
  }
  return { address: channel.address, roundTripMs, isHealthy };
}

/** The distances to the members of a stretched cluster, and the time of the next measurement. Times are monotonic milliseconds. */
export class Distances {
  /** The nearest first. */
  #measured: readonly Distance[] = [];
  #intervalMs = intervalMsMin;
  #dueMs = 0;

  /** The members that responded, the nearest first. */
  get addresses(): string[] {
    return this.#measured.map(({ address }) => address);
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#dueMs;
  }

  record(measured: readonly Distance[], nowMs: number): void {
    this.#measured = measured.toSorted((a, b) => a.roundTripMs - b.roundTripMs);
    this.#dueMs = nowMs + this.#intervalMs;
    this.#intervalMs = Math.min(2 * this.#intervalMs, intervalMsMax);
  }

  /** Called after a change in the cluster. */
  measureSoon(nowMs: number): void {
    this.#intervalMs = intervalMsMin;
    this.#dueMs = Math.min(this.#dueMs, nowMs + intervalMsMin);
  }

  failed(address: string, nowMs: number): void {
    this.#measured = this.#measured.filter((member) => member.address !== address);
    this.measureSoon(nowMs);
  }

  /**
   * The nearest healthy member. Among equally near ones, it is the leader, or else the member in use. Returns the member in use if
   * none is healthy, because it still serves eventual reads.
   */
  choose({ current, leader }: { readonly current: string; readonly leader: string | null }): string {
    // `leader` is from the last response of the member in use. Its health check can be older, from the time of an election.
    const healthy = this.#measured.filter(({ address, isHealthy }) => isHealthy || (address === current && leader !== null));
    const near = healthy
      .filter(({ roundTripMs }) => roundTripMs < healthy[0]!.roundTripMs + equalWithinMs)
      .map(({ address }) => address);
    return [leader, current].find((address) => address !== null && near.includes(address)) ?? near[0] ?? current;
  }
}
