import { setTimeout } from 'node:timers/promises';

import type { Client, EnvCliError, Reason, TrafficRouter } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import { requireRevealed } from '../../formats/require-revealed.ts';
import { readOptions, type Invocation } from '../../invocation.ts';
import { FrozenNotices } from '../../output/frozen-notices.ts';
import { withdrawalOf } from '../agent/served.ts';
import type { Source, SourceListener } from './source.ts';
import { printNotice } from './update-notices.ts';

/** Delay before the next attempt after a failed watch or read, in milliseconds. */
const retryDelayMs = 1000;
/** The delay doubles up to this time while the cluster refuses the client, because each attempt counts as a denial. */
const deniedDelayMsMax = 30_000;

/** After these errors, the known revision belongs to the history before a restore. */
const restoreReasons: ReadonlySet<Reason> = new Set(['EPOCH_CHANGED', 'REVISION_IN_FUTURE']);

/** These errors only require a new read. */
const harmlessReasons: ReadonlySet<Reason> = new Set([...restoreReasons, 'RIGHTS_CHANGED', 'COMPACTED']);

/** An environment without a cache. It is read again after each change. */
export class ClusterSource implements Source {
  readonly name: string;
  variables: readonly RevealedVariable[] = [];
  /** The newest known revision. 0: unknown. */
  revision = 0;
  readonly #invocation: Invocation;
  readonly #client: Client | TrafficRouter;
  /** Updates arrive only while both work. */
  readonly #works = { watch: true, read: true };
  readonly #frozen = new FrozenNotices((sentence) => void printNotice(this.#invocation.io, sentence));
  #listener!: SourceListener;
  #isDenied = false;
  #deniedPauses = 0;

  private constructor(invocation: Invocation, client: Client | TrafficRouter, name: string) {
    this.#invocation = invocation;
    this.#client = client;
    this.name = name;
  }

  static async readAll(
    invocation: Invocation,
    client: Client | TrafficRouter,
    names: readonly string[],
  ): Promise<readonly Source[]> {
    const sources = names.map((name) => new ClusterSource(invocation, client, name));
    for (const source of sources) {
      invocation.attempt = { environment: source.name, atRevision: invocation.settings.revision };
      await source.#read();
    }
    return sources;
  }

  async follow(listener: SourceListener): Promise<never> {
    this.#listener = listener;
    const client = this.#client;
    if (!('environments' in client)) return await this.#followRegions(client);
    // A watch in another region cannot start at a revision of this one.
    for (let isRemote = false; ;) {
      const events = client.environments.watch({
        name: this.name,
        startRevision: isRemote || this.revision === 0 ? 0 : this.revision + 1,
        signal: this.#listener.signal,
        onInterrupted: (error) => this.#onFailure('watch', error),
        onResumed: () => this.#onSuccess('watch'),
      });
      try {
        await events.started;
        this.#onSuccess('watch');
        if (isRemote) await this.#readAgain();
        for await (const event of events) {
          this.revision = Math.max(this.revision, event.revision);
          if (event.kind === 'changes') await this.#readAgain();
        }
      } catch (error) {
        const { reason, details } = error as EnvCliError;
        if (!isRemote && reason === 'NOT_HOME' && details.metadata['forwards'] === 'true') {
          isRemote = true;
          continue;
        }
        if (restoreReasons.has(reason)) this.revision = 0;
        if (!harmlessReasons.has(reason)) this.#onFailure('watch', error);
      }
      await this.#pause();
      // Events may be missing, so the current state is read.
      await this.#readAgain();
    }
  }

  /** A watch belongs to one region, and a live environment continues in the next. */
  async #followRegions(router: TrafficRouter): Promise<never> {
    for (;;) {
      const live = router.live(this.name, { timeoutMs: Infinity, signal: this.#listener.signal });
      const report = (): void => {
        const { problem, state } = live.status;
        if (problem !== null) this.#onFailure('watch', problem);
        else if (state === 'following') this.#onSuccess('watch');
      };
      const timer = setInterval(report, retryDelayMs);
      try {
        for await (const change of live) {
          this.revision = change.kind === 'deleted' ? 0 : change.revision;
          await this.#readAgain();
        }
      } finally {
        clearInterval(timer);
      }
      report();
      await this.#pause();
    }
  }

  async #read(): Promise<void> {
    const reader = 'environments' in this.#client ? this.#client.environments : this.#client;
    const { environment, header } = await reader.get(this.name, readOptions(this.#invocation, 'full'));
    this.variables = requireRevealed(this.name, environment.variables);
    this.#frozen.update(environment);
    this.revision = Math.max(this.revision, header.revision);
  }

  /** Reads the variables, with retries. */
  async #readAgain(): Promise<void> {
    for (;;) {
      try {
        await this.#read();
        this.#onSuccess('read');
        return this.#listener.onChange();
      } catch (error) {
        if ((error as EnvCliError).reason === 'ENVIRONMENT_NOT_FOUND') {
          this.#onSuccess('read');
          return this.#listener.onDeleted();
        }
        this.#onFailure('read', error);
        await this.#pause();
      }
    }
  }

  #onFailure(part: 'watch' | 'read', error: unknown): void {
    this.#works[part] = false;
    this.#isDenied = withdrawalOf(error as EnvCliError)?.kind === 'denied';
    if (!this.#listener.signal.aborted) this.#listener.onStopped(error);
  }

  #onSuccess(part: 'watch' | 'read'): void {
    this.#works[part] = true;
    if (!this.#works.watch || !this.#works.read) return;
    this.#isDenied = false;
    this.#deniedPauses = 0;
    this.#listener.onResumed();
  }

  /** Rejects when the command has ended. */
  #pause(): Promise<void> {
    const delayMs = this.#isDenied ? Math.min(retryDelayMs * 2 ** this.#deniedPauses++, deniedDelayMsMax) : retryDelayMs;
    return setTimeout(delayMs, undefined, { signal: this.#listener.signal });
  }
}
