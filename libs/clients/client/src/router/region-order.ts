import { boundsFrom, expiredError, within, type Bounds } from '../calls/bounds.ts';
import { deferred } from '../calls/deferred.ts';
import type { RegionLink } from './region-link.ts';

/** Maximum time to connect to a region for a measurement. */
const measureMsMax = 2000;
/** The wait for further results after the first healthy one. A near region can be slower to connect. */
const graceMs = 50;
/** Round trips are compared in these steps. Among equally near regions, the order of the configuration counts. */
const stepMs = 10;

/** The order in which a router tries its regions: the nearest healthy one first, and one that has failed last. */
export class RegionOrder {
  readonly #configured: readonly RegionLink[];
  readonly #steps = new Map<RegionLink, number>();
  /** The oldest failure first. */
  readonly #failed = new Set<RegionLink>();
  #current: RegionLink | null = null;
  #measured: Promise<void> | null = null;

  constructor(configured: readonly RegionLink[]) {
    this.#configured = configured;
  }

  /** The region in use. It stays until it fails, also if a nearer one returns. */
  get current(): RegionLink | null {
    return this.#current;
  }

  async all(bounds: Bounds): Promise<readonly RegionLink[]> {
    if (this.#configured.length === 1) return this.#configured;
    if (this.#current === null)
      await within(bounds, (this.#measured ??= this.#measure()), () => expiredError(bounds, null, false));
    const stepsOf = (link: RegionLink): number => (link === this.#current ? -1 : (this.#steps.get(link) ?? Number.MAX_VALUE));
    const healthy = this.#configured.filter((link) => !this.#failed.has(link));
    return [...healthy.toSorted((a, b) => stepsOf(a) - stepsOf(b)), ...this.#failed];
  }

  served(link: RegionLink): void {
    this.#failed.delete(link);
    this.#current ??= link;
  }

  failed(link: RegionLink): void {
    this.#failed.delete(link);
    this.#failed.add(link);
    if (this.#current === link) this.#current = null;
    if (this.#failed.size < this.#configured.length) return;
    // The own network was probably down, so the failures say nothing about the regions.
    this.#failed.clear();
    this.#measured = null;
  }

  async #measure(): Promise<void> {
    const { promise, resolve } = deferred<void>();
    let timer: NodeJS.Timeout | undefined;
    this.#steps.clear();
    const results = this.#configured.map(async (link) => {
      const distanceMs = await link.distanceMs(boundsFrom(measureMsMax, undefined));
      if (distanceMs === Infinity) return;
      this.#steps.set(link, Math.floor(distanceMs / stepMs));
      timer ??= setTimeout(resolve, graceMs);
    });
    await Promise.race([promise, Promise.allSettled(results)]);
    clearTimeout(timer);
  }
}
