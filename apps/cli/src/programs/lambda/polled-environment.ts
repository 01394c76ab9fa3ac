import { type Client, type EnvCliError, type GetAnswer, HistoryGuard } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import { valuesOf, waiting, withdrawalOf, type Served, type ServedEnvironment } from '../../consuming/served.ts';

export interface Readers {
  readonly cluster: (name: string, options?: { readonly consistency: 'strong' }) => Promise<GetAnswer>;
  /** Returns the token of a read of an environment that does not exist. */
  readonly token: (name: string) => Promise<string>;
  readonly mirror: ((name: string) => Promise<readonly RevealedVariable[]>) | null;
}

/** All reads together take at most `timeoutMs`. */
export function readersOf({ environments }: Client, timeoutMs: number): Omit<Readers, 'mirror'> {
  const endMs = performance.now() + timeoutMs;
  const limit = (): { timeoutMs: number } => ({ timeoutMs: Math.max(1, Math.ceil(endMs - performance.now())) });
  return {
    cluster: (name, options) => environments.get(name, { view: 'full', ...options, ...limit() }),
    token: async (name) => (await environments.batchGet([name], limit())).header.token,
  };
}

/** An environment that is read on request, because a frozen process cannot watch. */
export class PolledEnvironment implements ServedEnvironment {
  readonly name: string;
  #served: Served = waiting;
  /** On the system clock, which includes the time in which the process was frozen. */
  #readAtMs = 0;
  readonly #guard = new HistoryGuard();
  /** Of the newest values, in the history of the guard. */
  #revision = 0;

  constructor(name: string) {
    this.name = name;
  }

  get served(): Served {
    return this.#served.kind === 'values' ? { ...this.#served, ageMs: Math.max(0, Date.now() - this.#readAtMs) } : this.#served;
  }

  /** Returns the problem of a read that had no result, or null. Never rejects. */
  async refresh(readers: Readers): Promise<string | null> {
    try {
      const { environment, lag } = await this.#read(readers);
      this.#revision = environment.home === undefined ? environment.modifyRevision : 0;
      this.#set(valuesOf(environment, 'cluster', 0), lag?.ageMs);
      return lag?.problem ?? null;
    } catch (caught) {
      const error = this.#guard.explain(caught as EnvCliError);
      const withdrawal = withdrawalOf(error);
      if (withdrawal === null) return await this.#fallBack(error, readers.mirror);
      this.#set(withdrawal);
      return null;
    }
  }

  /** Each refresh can reach another member. Only the leader knows whether one with an older state is behind. */
  async #read(readers: Readers, options?: { readonly consistency: 'strong' }): Promise<GetAnswer> {
    const found = await readers.cluster(this.name, options).catch(async (error: EnvCliError) => {
      if (error.reason !== 'ENVIRONMENT_NOT_FOUND' || this.#served.kind !== 'values' || this.#guard.history === null) throw error;
      this.#guard.admit({ token: await readers.token(this.name), hasEnvironment: false });
      if (options !== undefined) throw error;
      return null;
    });
    if (found !== null && this.#guard.admit({ token: found.header.token, lag: found.lag, hasEnvironment: true }))
      this.#revision = 0;
    if (found !== null && (options !== undefined || found.environment.modifyRevision >= this.#revision)) return found;
    return await this.#read(readers, { consistency: 'strong' });
  }

  /** The mirror never replaces a response of the cluster: it can be older, and it knows no revocation. */
  async #fallBack({ code, reason, message }: EnvCliError, mirror: Readers['mirror']): Promise<string> {
    const served = this.#served;
    const isOutage = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'RESOURCE_EXHAUSTED'].includes(code) || reason === 'TOKEN_UNAVAILABLE';
    const hasResponse = served.kind === 'values' ? served.source === 'cluster' : served.kind !== 'waiting';
    if (mirror === null || !isOutage || hasResponse) return message;
    try {
      this.#set({ kind: 'values', variables: await mirror(this.name), revision: null, source: 'mirror', ageMs: 0 });
      return message;
    } catch (error) {
      return `${message}; ${(error as Error).message}`;
    }
  }

  #set(served: Served, ageMs = 0): void {
    this.#served = served;
    this.#readAtMs = Date.now() - ageMs;
  }
}
