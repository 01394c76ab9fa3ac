import type { Host } from './ports.ts';

/** Time between two checks for waiting writes, in milliseconds. */
const checkMs = 20;

/**
 * Weight of the newest check in the share of checks with waiting writes. Mirrors give way after about 80 ms of waiting writes, and
 * stop that as soon after them.
 */
const waitingWeight = 0.2;

/** Weight of the newest check in the processor time of a delivery: an average over about a second. */
const cpuWeight = 0.02;

/**
 * Share of the checks with waiting writes above which mirrors give way. Writes wait if the member is busy. Occasional writes, and writes on a member
 * with free time, do not slow mirrors down.
 */
const waitingShareMax = 0.5;

/** The share after the first check, if it found waiting writes. Two checks without them correct it. */
const firstWaitingShare = 0.6;

/** Share of the checks with waiting writes up to which the processor time counts as that of mirrors. */
const aloneShareMax = 0.05;

/**
 * The processor time of a delivery before it is measured, and the limits of the measured value, in milliseconds.
 * Deliveries in a burst share calls and can cost less than the minimum, but the few that start beside writes cannot.
 */
const deliveryCpuMs = { initial: 1.5, min: 0.5, max: 20 } as const;

/** Deliveries per second that always start, however little processor time the member gets. */
const startsPerSecondMin = 5;

/** Maximum number of starts that are saved up while no delivery is due. */
const savedStartsMax = 5;

/** Time in milliseconds after the last delivery that started or had to wait, after which the checks end, so that an idle member does not wake up. */
const idleMsMax = 200;

/**
 * Makes mirrors give way to the writes of clients, which need the same processors. While writes wait most of the time, only as many
 * deliveries start as fit into a small share of the processor time that this member uses. Running deliveries continue.
 */
export class WritePriority {
  readonly #host: Host;
  readonly #cpuShare: number;
  readonly #onFree: () => void;
  /** Moving average of the checks that found waiting writes, from 0 to 1. */
  #waitingShare = 0;
  /** Moving averages of the processor time of this member and of the started deliveries, for each check without waiting writes. */
  readonly #alone = { cpuMs: deliveryCpuMs.initial, starts: 1 };
  /** Number of deliveries that can start while mirrors give way. A part of a delivery is saved. */
  #allowedStarts = 0;
  #startsSinceCheck = 0;
  #checked = { atMs: 0, cpuMs: 0 };
  #usedMs = 0;
  /** Whether a delivery had to wait since the last check. */
  #isAwaited = false;
  #cancelCheck: (() => void) | null = null;

  /** `onFree` is called when deliveries can start again. */
  constructor(options: { readonly host: Host; readonly cpuShare: number; readonly onFree: () => void }) {
    this.#host = options.host;
    this.#cpuShare = options.cpuShare;
    this.#onFree = options.onFree;
  }

  /** Whether mirrors give way now. */
  get givesWay(): boolean {
    return this.#waitingShare > waitingShareMax;
  }

  /** Whether a delivery can start now. If not, `onFree` reports when to ask again. */
  mayStart(): boolean {
    if (!this.givesWay || this.#allowedStarts >= 1) return true;
    this.#isAwaited = true;
    return false;
  }

  /** Must be called when a delivery starts. */
  started(): void {
    this.#startsSinceCheck++;
    if (this.givesWay) this.#allowedStarts--;
    this.#usedMs = this.#host.nowMs();
    if (this.#cancelCheck !== null) return;
    // A burst of deliveries must not begin at the full rate while writes wait.
    if (this.#host.hasWrites()) this.#waitingShare = firstWaitingShare;
    this.#scheduleCheck();
  }

  /** Ends the checks. */
  end(): void {
    this.#cancelCheck?.();
  }

  #scheduleCheck(): void {
    this.#checked = { atMs: this.#host.nowMs(), cpuMs: this.#host.cpuMs() };
    this.#cancelCheck = this.#host.after(checkMs, () => this.#check());
  }

  #check(): void {
    const nowMs = this.#host.nowMs();
    const cpuMs = this.#host.cpuMs() - this.#checked.cpuMs;
    const [hasWrites, isBusy] = [this.#host.hasWrites(), this.#host.isBusy()];
    this.#waitingShare += ((hasWrites && isBusy ? 1 : 0) - this.#waitingShare) * waitingWeight;
    if (this.#waitingShare < aloneShareMax) {
      this.#alone.cpuMs += (cpuMs - this.#alone.cpuMs) * cpuWeight;
      this.#alone.starts += (this.#startsSinceCheck - this.#alone.starts) * cpuWeight;
    }
    this.#startsSinceCheck = 0;
    const always = ((nowMs - this.#checked.atMs) / 1_000) * startsPerSecondMin;
    const allowed = Math.max(always, (cpuMs * this.#cpuShare) / this.#cpuMsOfDelivery());
    this.#allowedStarts = Math.min(this.#allowedStarts + allowed, savedStartsMax);
    this.#cancelCheck = null;
    if (this.#isAwaited) this.#usedMs = nowMs;
    if (nowMs - this.#usedMs > idleMsMax) this.#waitingShare = 0;
    else this.#scheduleCheck();
    if (!this.#isAwaited || (this.givesWay && this.#allowedStarts < 1)) return;
    this.#isAwaited = false;
    this.#onFree();
  }

  #cpuMsOfDelivery(): number {
    const { cpuMs, starts } = this.#alone;
    return Math.min(Math.max(cpuMs / starts, deliveryCpuMs.min), deliveryCpuMs.max);
  }
}
