import type { StopSignal } from './stop-signal.ts';
import type { OutboxLimits } from './outbox-limits.ts';
import type { HeldRow, Host } from './ports.ts';
import type { TargetLimits } from './provider.ts';
import { problemOfError } from './target-calls.ts';

/** Random variation of the scan interval, as a share, so that the mirrors do not scan at the same time. */
const scanJitterShare = 0.2;

/** Maximum number of compared environments that a scan remembers. It can compare others twice. */
const comparedMax = 100_000;

export interface ScanOptions {
  /** A page of delivery rows after an environment. */
  readonly held: (after: string | null) => Promise<readonly HeldRow[]>;
  /** Environments with this mirror's stamp at the target. */
  readonly owned: () => AsyncIterable<string>;
  /** Compares one environment with the target and repairs it as the policy says. Never rejects. */
  readonly compare: (environment: string) => Promise<void>;
  /** The average time between two scans of this mirror. */
  readonly intervalMs: number;
  readonly limits: OutboxLimits;
  readonly target: TargetLimits;
  readonly host: Host;
  readonly stopSignal: StopSignal;
  readonly onError: (error: unknown) => void;
}

/** The way in which one scan compares, and the signal that ends it early. */
type Pass = Pick<ScanOptions, 'compare' | 'stopSignal'>;

export interface ScanFailure {
  /** It contains no value. */
  readonly reason: string;
  readonly agoMs: number;
}

/**
 * Compares delivered environments with the target. Regular scans find changes by other programs. A scan after a change of
 * leadership finds late writes of the previous leader. Only one scan runs at a time, apart from those that users request.
 */
export class Scan {
  readonly #options: ScanOptions;
  /** Environments delivered in this term before the scan for late writes; null after that scan. */
  #recentDeliveries: Set<string> | null = null;
  #running: Promise<void> = Promise.resolve();
  readonly #cancels = new Set<() => void>();
  #failure: { readonly reason: string; readonly atMs: number } | null = null;
  readonly #startMs: number;
  #hasScanned = false;
  #intervalMs: number;
  #next: { readonly atMs: number; readonly cancel: () => void } | null = null;
  /** Whether a regular scan waits for a running one. */
  #isQueued = false;

  constructor(options: ScanOptions) {
    this.#options = options;
    this.#startMs = options.host.nowMs();
    this.#intervalMs = options.intervalMs;
    // The time of the last scan is unknown. Changes of the leader or of the mirror could otherwise postpone a rare scan forever.
    this.#planEarly();
  }

  /** Shortens the interval, if it is longer. */
  limitInterval(intervalMs: number): void {
    if (intervalMs >= this.#intervalMs) return;
    this.#intervalMs = intervalMs;
    this.#planWithin(intervalMs);
  }

  /** Calls of the previous leader can still be running. They end within the time limit of a call. */
  scanAfterTakeover({ hadOtherWriter }: { readonly hadOtherWriter: boolean }): void {
    const { target } = this.#options;
    this.#recentDeliveries = new Set();
    // The target of this member is another directory, so the reports of the previous leader do not describe it.
    // Only the target shows what an earlier home or a restored cluster has left there.
    if (target.perMember || hadOtherWriter) this.#after(target.callMsMax, () => this.#run(() => this.#scanAll()));
    this.#after(3 * target.callMsMax, () => this.#run(() => this.#scanRecent()));
  }

  delivered(environment: string): void {
    if (this.#recentDeliveries !== null && this.#recentDeliveries.size < this.#options.limits.readBackMax) {
      this.#recentDeliveries.add(environment);
    }
  }

  /** Null if the last complete scan succeeded. */
  get failure(): ScanFailure | null {
    return this.#failure && { reason: this.#failure.reason, agoMs: this.#options.host.nowMs() - this.#failure.atMs };
  }

  /** The time since the start. Null before the first complete scan, and if the last one failed. */
  get observedMs(): number | null {
    return this.#hasScanned && this.#failure === null ? this.#options.host.nowMs() - this.#startMs : null;
  }

  /** Compares some environments now, or all (null). If the target cannot be listed, it rejects after the comparisons. */
  async now(environments: readonly string[] | null, pass: Pass): Promise<void> {
    try {
      await (environments === null ? this.#scanAll(pass) : this.#scanSome(environments, pass));
    } catch (error) {
      if (!this.#options.stopSignal.stopped) this.#options.onError(error);
      throw error;
    }
  }

  async #scanSome(environments: readonly string[], pass: Pass): Promise<void> {
    try {
      // A provider that compares with a list of its whole target renews that list before it yields a name.
      const owned = this.#options.owned()[Symbol.asyncIterator]();
      await owned.next();
      await owned.return?.();
    } finally {
      await this.#compareAll(environments, new Set(), pass);
    }
  }

  /** Stops scanning. Resolves when the current scan has ended. */
  end(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
    return this.#running;
  }

  /** Plans a scan after the interval of the leader, unless that of the mirror is shorter. */
  #planEarly(): void {
    this.#planWithin(Math.min(this.#intervalMs, this.#options.limits.scanIntervalMs));
  }

  /** Plans the next regular scan, unless an earlier one is planned. */
  #planWithin(intervalMs: number): void {
    const { host, stopSignal } = this.#options;
    const delayMs = intervalMs * (1 + scanJitterShare * (2 * host.random() - 1));
    const atMs = host.nowMs() + delayMs;
    if (stopSignal.stopped || (this.#next !== null && this.#next.atMs <= atMs)) return;
    this.#next?.cancel();
    const cancel = this.#after(delayMs, () => {
      this.#next = null;
      this.#planWithin(this.#intervalMs);
      if (!this.#isQueued) this.#run(() => this.#scanRegularly());
      this.#isQueued = true;
    });
    this.#next = { atMs, cancel };
  }

  async #scanRegularly(): Promise<void> {
    this.#isQueued = false;
    try {
      await this.#scanAll();
    } catch (error) {
      this.#planEarly();
      throw error;
    }
  }

  /** Returns a function that cancels the timer. */
  #after(delayMs: number, callback: () => void): () => void {
    const cancel = this.#options.host.after(delayMs, () => {
      this.#cancels.delete(cancel);
      callback();
    });
    this.#cancels.add(cancel);
    return () => {
      this.#cancels.delete(cancel);
      cancel();
    };
  }

  #run(work: () => Promise<void>): void {
    this.#running = this.#running.then(work).catch((error: unknown) => {
      if (!this.#options.stopSignal.stopped) this.#options.onError(error);
    });
  }

  async #scanAll(pass: Pass = this.#options): Promise<void> {
    const compared = new Set<string>();
    // A provider that can only list its whole target does that first, and then compares with this list instead of reading every key.
    const [owned] = await Promise.allSettled([this.#compareAll(this.#options.owned(), compared, pass)]);
    await this.#compareAll(this.#heldNames(), compared, pass);
    if (owned.status === 'rejected') {
      this.#failure = { reason: problemOfError(owned.reason), atMs: this.#options.host.nowMs() };
      throw owned.reason;
    }
    if (pass.stopSignal.stopped) return;
    this.#failure = null;
    this.#hasScanned = true;
  }

  /**
   * Compares the environments that were delivered last before this term and first in it. A late write of the previous leader can
   * be in any of them.
   */
  async #scanRecent(): Promise<void> {
    const recent = this.#recentDeliveries ?? [];
    this.#recentDeliveries = null;
    const { readBackMax } = this.#options.limits;
    let newest: HeldRow[] = [];
    for await (const page of this.#heldPages()) {
      newest = [...newest, ...page].toSorted((a, b) => b.revision - a.revision).slice(0, readBackMax);
    }
    const names = new Set([...recent, ...newest.map(({ environment }) => environment)]);
    await this.#compareAll(names, new Set(), this.#options);
  }

  async *#heldPages(): AsyncGenerator<readonly HeldRow[]> {
    const { held, limits, stopSignal } = this.#options;
    let after: string | null = null;
    while (!stopSignal.stopped) {
      const page = await held(after);
      yield page;
      if (page.length < limits.pageRows) return;
      after = page.at(-1)!.environment;
    }
  }

  async *#heldNames(): AsyncGenerator<string> {
    for await (const page of this.#heldPages()) {
      for (const { environment } of page) yield environment;
    }
  }

  async #compareAll(names: AsyncIterable<string> | Iterable<string>, compared: Set<string>, pass: Pass): Promise<void> {
    const { limits, stopSignal } = this.#options;
    const running = new Set<Promise<void>>();
    try {
      for await (const environment of names) {
        if (stopSignal.stopped || pass.stopSignal.stopped) return;
        if (compared.has(environment)) continue;
        if (compared.size < comparedMax) compared.add(environment);
        const one = pass.compare(environment).then(() => void running.delete(one));
        running.add(one);
        if (running.size >= limits.scanDeliveriesMax) await Promise.race(running);
      }
    } finally {
      await Promise.all(running);
    }
  }
}
