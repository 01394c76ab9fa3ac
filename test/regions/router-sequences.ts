import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { TrafficRouter } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Consistency } from '@env-cli/wire';

import { type Backup, names, RoutedRegions } from './routed-regions.ts';

const waitMs = 60_000;
const name = 'p/site/a';
/** A follower counts from the arrival of a message, so its age lacks the way of the message. */
const transitMsMax = 1_000;

export type Step =
  | readonly ['write' | 'heal' | 'rejoin' | 'restart' | 'get' | 'settle']
  | readonly ['cut' | 'back up' | 'restore', string]
  | readonly ['reach', ...string[]];

/** A live environment or a prefix. */
interface Follower {
  readonly kind: string;
  /** Undefined without values. */
  readonly value: () => string | null | undefined;
  readonly ageMs: () => number;
  readonly close: () => Promise<unknown>;
}

/** Runs steps against three regions, with followers and a reader. The n-th write sets the value n, so values can be compared. */
export class RouterSequence {
  readonly #world = new RoutedRegions();
  readonly #cache = { directory: mkdtempSync(join(tmpdir(), 'env-cli-sequence-')), key: randomBytes(32) };
  /** When each write was acknowledged, by its value. A rejoin removes those that no region has kept. */
  readonly #writes = new Map<number, number>();
  readonly #backups = new Map<string, Backup>();
  readonly #cut = new Set<string>();
  readonly #shown = new Map<string, number>();
  readonly #violations: string[] = [];
  #count = 0;
  #reached: readonly string[] = names;
  #restored: string | null = null;
  #followers: Follower[] = [];
  #reader!: TrafficRouter;

  /** Rejects if a client goes back in time, understates an age, or stays behind a region that it reaches. */
  static async run(steps: readonly Step[]): Promise<void> {
    const sequence = new RouterSequence();
    const done: string[] = [];
    await sequence.#world.start();
    try {
      await sequence.#begin();
      for (const step of [...steps, ['rejoin'], ['heal'], ['reach', ...names], ['settle']] as const) {
        done.push(step.join(' '));
        await sequence.#take(step);
        sequence.#observe();
        assert.deepEqual(sequence.#violations, []);
      }
    } catch (error) {
      throw new Error(`${sequence.#violations[0] ?? String(error)}, after: ${done.join('; ')}`, { cause: error });
    } finally {
      await sequence.#world.reset();
      await sequence.#world.close();
      rmSync(sequence.#cache.directory, { recursive: true });
    }
  }

  get #newest(): number {
    return Math.max(...this.#writes.keys());
  }

  async #begin(): Promise<void> {
    this.#world.measureLags();
    await this.#take(['write']);
    for (const region of names) await this.#world.regions.value(region, name);
    for (const region of names) await this.#take(['back up', region]);
    this.#reader = await this.#world.router();
    await this.#take(['restart']);
    await this.#take(['settle']);
  }

  async #take(step: Step): Promise<void> {
    const { regions } = this.#world;
    switch (step[0]) {
      case 'write':
        if (this.#restored === 'eu') return;
        await regions.set('eu', name, String(++this.#count));
        return void this.#writes.set(this.#count, performance.now());
      case 'cut':
        this.#cut.add(step[1]);
        return regions.all.cut(step[1]);
      case 'heal':
        this.#cut.clear();
        return regions.heal();
      case 'reach':
        this.#reached = step.slice(1);
        return this.#world.reach(...this.#reached);
      case 'back up':
        return void this.#backups.set(step[1], this.#world.backUp(step[1]));
      case 'restore':
        // Two restored regions would wait for each other.
        if (this.#restored !== null && this.#restored !== step[1]) return;
        this.#restored = step[1];
        return await this.#world.restore(step[1], this.#backups.get(step[1])!);
      case 'rejoin':
        return await this.#rejoin();
      case 'restart':
        return await this.#restart();
      case 'get':
        return await this.#get();
      case 'settle':
        return await this.#settle();
    }
  }

  async #rejoin(): Promise<void> {
    const region = this.#restored;
    if (region === null) return;
    const { regions } = this.#world;
    const valueIn = async (each: string) => Number(await regions.value(each, name, { consistency: Consistency.EVENTUAL }));
    if (region === 'eu') {
      const surviving = Math.max(...(await Promise.all(names.map(valueIn))));
      for (const value of this.#writes.keys()) if (value > surviving) this.#writes.delete(value);
    }
    await this.#take(['heal']);
    await this.#world.rejoin(region);
    this.#restored = null;
    assert.equal(await valueIn('eu'), this.#newest, 'the home has the newest surviving write');
    // A copy can keep a lost write until it has learned of the rejoin.
    for (const each of names) await until(async () => (await valueIn(each).catch(() => 0)) === this.#newest, waitMs);
  }

  /** Starts the followers again, from their caches. */
  async #restart(): Promise<void> {
    for (const follower of this.#followers.splice(0)) await follower.close();
    const options = { timeoutMs: 1_000, checkIntervalMs: 1_200 };
    const cache = { ...this.#cache, afterMs: 0 };
    const onChange = (): void => this.#observe();
    const prefix = await (await this.#world.router(names, options)).follow('p/site/', { cache, onChange });
    const live = (await this.#world.router(names.toReversed(), options)).live(name, { cache, timeoutMs: waitMs });
    live.onChange(onChange);
    this.#followers = [
      {
        kind: 'prefix',
        value: () => prefix.environments.get(name)?.variables[0]?.value,
        ageMs: () => prefix.status.ageMs,
        close: () => prefix.close(),
      },
      {
        kind: 'name',
        value: () => (live.status.source === null ? undefined : live.get('A')),
        ageMs: () => live.status.ageMs ?? 0,
        close: () => live.close(),
      },
    ];
    await until(() => this.#followers.every(({ value }) => value() !== undefined), waitMs);
  }

  async #get(): Promise<void> {
    const startMs = performance.now();
    const answer = await this.#reader.get(name, { timeoutMs: 600 }).catch(() => null);
    if (answer === null) return;
    const value = Number(answer.environment.variables[0]?.value);
    this.#note('get', value);
    if (this.#outdatedAtMs(value) < startMs - (answer.lag?.ageMs ?? 0))
      this.#violations.push(`get: ${answer.region} understates the age of ${value}`);
  }

  /** Waits until each follower has the newest value. If no region that it reaches can have it, until it admits its age. */
  async #settle(): Promise<void> {
    const isFed = (region: string): boolean => region === 'eu' || !(this.#cut.has(region) || this.#cut.has('eu'));
    const isAvailable = this.#restored !== 'eu' && this.#reached.some((region) => region !== this.#restored && isFed(region));
    for (const { kind, value, ageMs } of this.#followers) {
      const isSettled = (): boolean => {
        this.#observe();
        return this.#violations.length > 0 || Number(value()) === this.#newest || (!isAvailable && ageMs() > 0);
      };
      await until(isSettled, waitMs).catch(() => assert.fail(`${kind}: stays at ${value()} with the age ${ageMs()}`));
    }
  }

  #observe(): void {
    for (const { kind, value, ageMs } of this.#followers) {
      const text = value();
      if (text === undefined) continue;
      this.#note(kind, Number(text));
      const trueAgeMs = performance.now() - this.#outdatedAtMs(Number(text));
      // The age is 0 until a follower can know of an outage. `settle` waits for the end of that.
      if (ageMs() > 0 && ageMs() + transitMsMax < trueAgeMs) this.#violations.push(`${kind}: understates the age of ${text}`);
    }
  }

  #note(kind: string, value: number): void {
    const before = this.#shown.get(kind) ?? 0;
    // After a lost write, the newest surviving one before it is the limit.
    const limit = Math.max(0, ...[...this.#writes.keys()].filter((each) => each <= before));
    if (!(value >= limit)) this.#violations.push(`${kind}: goes back from ${before} to ${value}`);
    this.#shown.set(kind, value);
  }

  /** When the first later write was acknowledged. Infinity without one. */
  #outdatedAtMs(value: number): number {
    return [...this.#writes].find(([each]) => each > value)?.[1] ?? Infinity;
  }
}
