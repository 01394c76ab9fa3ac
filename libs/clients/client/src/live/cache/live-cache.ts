import type { Environment } from '../../environments/environment.ts';
import type { LiveCacheOptions, LiveCacheStatus } from '../live-options.ts';
import { isLater, type Origin } from '../origin.ts';
import { describeProblems, parseVariables, type StandardSchema, type VariableParsers } from '../schema.ts';
import { CacheFile, originOf, type CacheBinding, type Cached } from './cache-file.ts';
import { keyOf } from './cache-key.ts';
import { DeviceClock } from './device-clock.ts';

/** Options and dependencies of a cache. */
export interface LiveCacheSetup {
  readonly options: LiveCacheOptions;
  readonly binding: CacheBinding;
  readonly schema: VariableParsers | StandardSchema<unknown> | undefined;
  /** The addresses of the cluster. */
  readonly addresses: readonly string[];
  /** The origin of values that an earlier process has provided. */
  readonly provided: Origin | null;
}

/** Values that the cluster has confirmed `elapsedMs` ago. */
export interface ConfirmedState {
  readonly environment: Environment;
  readonly origin: Origin;
  readonly elapsedMs: number;
}

const ageMsMaxDefault = 7 * 24 * 3_600_000;
/** Without `confirmMs`, an unchanged file is confirmed after this time, or after a tenth of its maximum age. */
const confirmMsMax = 10 * 60_000;

/** The cache of one live environment. */
export class LiveCache {
  readonly #clock = new DeviceClock();
  readonly #setup: LiveCacheSetup;
  readonly #file: CacheFile;
  /** The content of the file at the start. */
  #loaded: Cached | null = null;
  #saving: Promise<void> | null = null;

  private constructor(setup: LiveCacheSetup, file: CacheFile) {
    this.#setup = setup;
    this.#file = file;
  }

  /** Rejects with INVALID_FIELD if the key is not valid, so that the error appears at the first start and not in an outage. */
  static async open(setup: LiveCacheSetup): Promise<LiveCache> {
    const { directory, key } = setup.options;
    const cache = new LiveCache(setup, new CacheFile(directory, await keyOf(key), setup.binding));
    cache.#loaded = await cache.#file.load((cached) => cache.#rejectionReason(cached));
    if (cache.#loaded !== null) cache.#clock.continueFrom(cache.#loaded.confirmedMs);
    return cache;
  }

  get status(): LiveCacheStatus {
    const { path, confirmedMs, problem, isMissing } = this.#file;
    return { path, confirmedTime: confirmedMs === null ? null : new Date(confirmedMs), problem, ...(isMissing && { isMissing }) };
  }

  /** The origin of the file at the start, even if its values are not usable. */
  get origin(): Origin | null {
    return this.#loaded && originOf(this.#loaded);
  }

  /** The age of the file at the start. Infinity without one. */
  get loadedAgeMs(): number {
    return this.#loaded === null ? Infinity : Math.max(0, this.#clock.nowMs() - this.#loaded.confirmedMs);
  }

  /** Resolves when the file has the values of the last `store`, or the write has failed. Null if that has happened. */
  get saving(): Promise<void> | null {
    return this.#saving;
  }

  /** The content of the file at the start, if it can be used now. That can change when the clock is set. */
  usable(): Cached | null {
    const cached = this.#loaded;
    if (cached === null) return null;
    const { ageMsMax = ageMsMaxDefault } = this.#setup.options;
    const ageMs = Date.now() - cached.confirmedMs;
    const isTooOld = ageMs > ageMsMax;
    if (isTooOld) this.#file.markUnused(`it is ${Math.round(ageMs / 1000)} s old, and the maximum is ${ageMsMax / 1000} s`);
    else this.#file.markUsable(cached);
    return isTooOld ? null : cached;
  }

  /** Writes new values. */
  store(state: ConfirmedState): void {
    this.confirm(state);
    const saving = this.#file.pending?.finally(() => {
      if (this.#saving === saving) this.#saving = null;
    });
    this.#saving = saving ?? null;
  }

  /** Whether the file needs the time of a confirmation `elapsedMs` ago, or the repetition of a failed write. */
  isDue(elapsedMs: number): boolean {
    const { confirmMs, ageMsMax = ageMsMaxDefault } = this.#setup.options;
    const { confirmedMs, problem } = this.#file;
    if (confirmedMs === null || problem !== null) return true;
    return Math.abs(this.#confirmedMs(elapsedMs) - confirmedMs) >= (confirmMs || Math.min(confirmMsMax, ageMsMax / 10));
  }

  /** Writes that the values are still current. */
  confirm({ environment, origin: { clusterId, epoch, addresses, seen }, elapsedMs }: ConfirmedState): void {
    const { clusterId: expected = clusterId, confirmMs } = this.#setup.options;
    if (expected !== clusterId) this.#file.markUnusable(`the state is not cached: the cluster is ${clusterId}, not ${expected}`);
    else
      this.#file.save({ clusterId, epoch, addresses, environment, seen, confirmedMs: this.#confirmedMs(elapsedMs) }, confirmMs);
  }

  /** Removes the file of a deleted environment. */
  remove(): void {
    this.#file.remove();
  }

  /** Resolves when all writes are complete or have failed. Never rejects. */
  flush(): Promise<void> {
    return this.#file.flush();
  }

  #confirmedMs(elapsedMs: number): number {
    return Math.max(0, Math.floor(this.#clock.confirm() - elapsedMs));
  }

  #rejectionReason(cached: Cached): string | null {
    const { clusterId, addresses, environment } = cached;
    const { options, provided, schema } = this.#setup;
    if (options.clusterId !== undefined && options.clusterId !== clusterId)
      return `it belongs to cluster ${clusterId}, not to ${options.clusterId}`;
    if (options.clusterId === undefined && !addresses.some((address) => this.#setup.addresses.includes(address))) {
      return `it was written through ${addresses.join(', ')}, and none of these is a current address`;
    }
    if (provided !== null && isLater(provided, originOf(cached))) return 'newer values are already in use';
    const parsed = parseVariables(environment.variables, schema);
    return parsed.kind === 'invalid' ? describeProblems(parsed.problems) : null;
  }
}
