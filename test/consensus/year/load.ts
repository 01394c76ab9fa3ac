import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';

import { Ledger, type LedgerWrite } from '../../support/ledger.ts';
import type { Call } from './call-record.ts';

const callsPerSecond = 100;
const kinds = Array.from<unknown, 'write' | 'eventual' | 'strong'>({ length: 25 }, (_, at) =>
  at === 0 ? 'write' : at % 5 === 0 ? 'eventual' : 'strong',
);
/** A prime number of them, so that each gets all kinds of calls from all clients. */
export const environments: readonly string[] = Array.from({ length: 53 }, (_, at) => `shop/service-${at}`);

/** Each write sets a secret that follows from its plain value, so that a read can check the decryption. */
export function variablesOf(value: string): { X: string; KEY: { value: string; secret: true } } {
  return { X: value, KEY: { value: `key of ${value}`, secret: true } };
}

/** Starts calls at a fixed rate, also while earlier ones wait. It repeats no call. */
export class Load {
  readonly calls: Call[] = [];
  readonly ledger: Ledger = new Ledger();
  readonly wrongReads: string[] = [];
  readonly #newest = new Map<string, number>();

  async run(clients: readonly Client[], signal: AbortSignal): Promise<void> {
    const pending = new Set<Promise<unknown>>();
    for (let [count, firstMs] = [0, performance.now()]; !signal.aborted; count++) {
      const startMs = firstMs + (count * 1000) / callsPerSecond;
      if (startMs > performance.now()) await pause(Math.max(1, startMs - performance.now()));
      const call = this.#call(clients[count % clients.length]!, count)
        .then(
          () => null,
          (error: Error & { reason?: string }) => error.reason ?? error.message,
        )
        .then((failure) => this.calls.push({ startMs, endMs: performance.now(), failure }))
        .finally(() => pending.delete(call));
      pending.add(call);
    }
    await Promise.all(pending);
  }

  async #call(client: Client, count: number): Promise<void> {
    const [kind, name] = [kinds[count % kinds.length]!, environments[count % environments.length]!];
    if (kind === 'write') {
      const write: LedgerWrite = { environment: name, value: `write ${count}`, revision: null };
      this.ledger.writes.push(write);
      write.revision = (await client.environments.set(name, variablesOf(write.value))).revision;
      this.#newest.set(name, Math.max(this.#newest.get(name) ?? 0, write.revision));
      return;
    }
    const floor = kind === 'strong' ? (this.#newest.get(name) ?? 0) : 0;
    const { environment } = await client.environments.get(name, { view: 'full', consistency: kind });
    const [key, value] = environment.variables.map((variable) => variable.value);
    if (environment.modifyRevision < floor) this.wrongReads.push(`a strong read of ${name} missed revision ${floor}`);
    if (key !== variablesOf(value ?? '').KEY.value) this.wrongReads.push(`a read of ${name} returned another secret`);
  }
}
