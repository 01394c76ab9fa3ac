import { setTimeout } from 'node:timers/promises';

import { codeVariableNotice } from '../../consuming/code-variables.ts';
import { describeServed } from '../../consuming/served.ts';
import { refusedError } from '../../errors/cli-error.ts';
import { lazyClient } from '../../invocation.ts';
import { listen } from '../../serving/listener.ts';
import type { ExtensionOptions } from './extension-options.ts';
import { PolledEnvironment, type Readers, readersOf } from './polled-environment.ts';

/** The time of an extension counts toward the timeout of the function, so a refresh takes at most this share of it. */
const refreshShareMax = 0.5;

/** Minimum pause between the refreshes of {@link Extension.refreshForever}, because the TTL can be 0. */
const pauseMsMin = 1000;
const timerMsMax = 2 ** 31 - 1;

/** The agent in a function of AWS Lambda. */
export class Extension {
  readonly #options: ExtensionOptions;
  readonly #environments: readonly PolledEnvironment[];
  readonly #log: (line: string) => void;
  #attemptAtMs = 0;

  constructor(options: ExtensionOptions, log: (line: string) => void) {
    this.#options = options;
    this.#environments = options.environments.map((name) => new PolledEnvironment(name));
    this.#log = log;
  }

  /** Listens, and reads the environments. Rejects if one has no values. */
  async start(): Promise<void> {
    const { address, password, settings, codeVariables } = this.#options;
    const lacking = (): string[] => this.#environments.filter(({ served }) => served.kind !== 'values').map(({ name }) => name);
    await listen(address, { environments: this.#environments, password, codeVariables, isReady: () => lacking().length === 0 });
    await this.#refresh(settings.timeoutMs);
    if (lacking().length > 0) throw refusedError(`cannot read ${lacking().join(', ')}. The log of the function has the cause`);
  }

  /** Refreshes values that are older than the TTL. No request waits for that. */
  async onInvoke(deadlineMs: number): Promise<void> {
    const { ttlMs, settings, fallbackPrefix } = this.#options;
    if (Math.abs(Date.now() - this.#attemptAtMs) < ttlMs) return;
    const readsMax = fallbackPrefix === null ? 1 : 2;
    const timeoutMs = Math.min(settings.timeoutMs, ((deadlineMs - Date.now()) * refreshShareMax) / readsMax);
    if (timeoutMs > 0) await this.#refresh(timeoutMs);
  }

  /** Refreshes after each TTL. For an instance that is never frozen and gets no events for invocations. */
  async refreshForever(): Promise<never> {
    const { ttlMs, settings } = this.#options;
    for (;;) {
      await setTimeout(Math.min(Math.max(ttlMs, pauseMsMin), timerMsMax));
      await this.#refresh(settings.timeoutMs);
    }
  }

  async #refresh(timeoutMs: number): Promise<void> {
    const { settings, credentials, fallbackPrefix } = this.#options;
    this.#attemptAtMs = Date.now();
    // A connection does not survive a freeze, so each refresh has its own client.
    const client = await lazyClient(settings, credentials, { followLeader: false });
    const readers: Readers = {
      ...readersOf(client, timeoutMs),
      mirror:
        fallbackPrefix === null
          ? null
          : async (name) =>
              await (await import('./parameter-store.ts')).readParameter(fallbackPrefix + name, Math.ceil(timeoutMs)),
    };
    await Promise.all(this.#environments.map((environment) => this.#refreshOne(environment, readers)));
    await client.close();
  }

  async #refreshOne(environment: PolledEnvironment, readers: Readers): Promise<void> {
    const before = this.#linesOf(environment);
    const problem = await environment.refresh(readers);
    if (problem !== null) this.#log(`${environment.name}: ${problem}`);
    for (const line of this.#linesOf(environment)) if (!before.includes(line)) this.#log(line);
  }

  #linesOf({ name, served }: PolledEnvironment): readonly string[] {
    const notice = served.kind === 'values' ? codeVariableNotice(name, served.variables, this.#options.codeVariables) : null;
    return [`${name}: ${describeServed(served)}`, ...(notice === null ? [] : [notice])];
  }
}
