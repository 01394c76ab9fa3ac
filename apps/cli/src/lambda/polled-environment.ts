import type { EnvCliError, Environment } from '@env-cli/client';
import type { RevealedVariable } from '@env-cli/formats';

import { valuesOf, waiting, withdrawalOf, type Served, type ServedEnvironment } from '../verbs/agent/served.ts';

export interface Readers {
  readonly cluster: (name: string) => Promise<Environment>;
  readonly mirror: ((name: string) => Promise<readonly RevealedVariable[]>) | null;
}

/** An environment that is read on request, because a frozen process cannot watch. */
export class PolledEnvironment implements ServedEnvironment {
  readonly name: string;
  #served: Served = waiting;
  /** On the system clock, which includes the time in which the process was frozen. */
  #readAtMs = 0;

  constructor(name: string) {
    this.name = name;
  }

  get served(): Served {
    return this.#served.kind === 'values' ? { ...this.#served, ageMs: Math.max(0, Date.now() - this.#readAtMs) } : this.#served;
  }

  /** Returns the problem of a read that had no result, or null. Never rejects. */
  async refresh({ cluster, mirror }: Readers): Promise<string | null> {
    try {
      this.#set(valuesOf(await cluster(this.name), 'cluster', 0));
      return null;
    } catch (caught) {
      const error = caught as EnvCliError;
      const withdrawal = withdrawalOf(error);
      if (withdrawal === null) return await this.#fallBack(error, mirror);
      this.#set(withdrawal);
      return null;
    }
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

  #set(served: Served): void {
    this.#served = served;
    this.#readAtMs = Date.now();
  }
}
