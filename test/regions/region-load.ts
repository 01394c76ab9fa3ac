import { setTimeout as pause } from 'node:timers/promises';

import { type Client, EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { endMicrosNow, History, type Operation, type Seen, startMicrosNow } from '../consensus/faults/history.ts';
import { checkLinearizable, linearizabilityViolations } from '../consensus/faults/porcupine.ts';
import type { LocalFederation } from './federation.ts';
import { write } from './values.ts';

const writersPerRegion = 4;
/** The pause of a client between two operations. */
const pauseMs = 20;

/** Writers and a strong reader in each region, on the same two environments. */
export class RegionLoad {
  /** The times of the acknowledged writes, by the region of the client. */
  readonly acknowledgedMs = new Map<string, number[]>();
  /** The reasons of the calls that failed. */
  readonly failures: string[] = [];
  /** The number of successful reads, by the region of the client. */
  readonly #readCounts = new Map<string, number>();
  readonly #federation: LocalFederation;
  readonly #names: readonly string[];
  /** Without revisions, because each region has its own. */
  readonly #operations: Operation[] = [];
  readonly #over = new AbortController();
  readonly #loops: Promise<void>[] = [];
  #valueCount = 0;

  /** Starts the load. All regions must have a complete copy of `prefix`. */
  constructor(federation: LocalFederation, prefix: string) {
    this.#federation = federation;
    this.#names = [`${prefix}a`, `${prefix}b`];
    for (const region of federation.names) {
      this.acknowledgedMs.set(region, []);
      this.#readCounts.set(region, 0);
      for (let count = 0; count < writersPerRegion; count++) this.#loops.push(this.#repeat((id) => this.#write(region, id)));
      this.#loops.push(this.#repeat((id) => this.#read(region, id)));
    }
  }

  /** Waits until each region has acknowledged `count` further writes, and has served a further read. */
  async progressed(count: number): Promise<void> {
    const goals = [...this.acknowledgedMs.values()].map((times) => ({ times, goal: times.length + count }));
    const reads = [...this.#readCounts];
    await until(
      () =>
        goals.every(({ times, goal }) => times.length >= goal) &&
        reads.every(([region, before]) => this.#readCounts.get(region)! > before),
    );
  }

  async stop(): Promise<void> {
    this.#over.abort();
    await Promise.all(this.#loops);
  }

  /** Checks that the history of a region has each acknowledged write once, in an order that explains the responses of all regions. */
  async violations(region: string, porcupine: string): Promise<string[]> {
    const violations: string[] = [];
    const revisions = await this.#revisionsIn(this.#federation.client(region), violations);
    const revisionOf = (value: string): number => {
      if (!revisions.has(value)) violations.push(`${value} is lost`);
      return revisions.get(value) ?? 0;
    };
    const history = new History();
    for (const one of this.#operations) {
      if (one.kind === 'write')
        history.add(one.outcome === 'done' ? { ...one, revision: revisionOf(Object.values(one.sets)[0]!) } : one);
      else {
        const found = Object.entries(one.found).map(
          ([name, seen]) => [name, seen && { ...seen, revision: revisionOf(seen.value) }] as const,
        );
        history.add({ ...one, found: Object.fromEntries(found) });
      }
    }
    const possible = new Set(this.#operations.flatMap((one) => (one.kind === 'write' ? Object.values(one.sets) : [])));
    for (const value of revisions.keys()) if (!possible.has(value)) violations.push(`${value} was refused, but is written`);
    if (violations.length > 0) return violations;
    const resolved = history.resolved((_name, value) => revisions.get(value) ?? null);
    return linearizabilityViolations(await checkLinearizable(porcupine, resolved, this.#federation.directory));
  }

  async #revisionsIn(client: Client, violations: string[]): Promise<Map<string, number>> {
    const revisions = new Map<string, number>();
    for (const name of this.#names) {
      for await (const { variables, revision } of client.environments.history(name, { pageSize: 1000 })) {
        const value = variables[0]!.after!.value!;
        if (revisions.has(value)) violations.push(`${value} was written twice`);
        revisions.set(value, revision);
      }
    }
    return revisions;
  }

  async #repeat(once: (id: number) => Promise<void>): Promise<void> {
    for (const id = this.#loops.length; !this.#over.signal.aborted; await pause(pauseMs)) {
      try {
        await once(id);
      } catch (error) {
        if (!(error instanceof EnvCliError)) throw error;
        this.failures.push(error.reason);
      }
    }
  }

  async #write(region: string, client: number): Promise<void> {
    const [name, value] = [this.#names[client % this.#names.length]!, `${region}-${++this.#valueCount}`];
    const base = { kind: 'write', client, startMicros: startMicrosNow(), sets: { [name]: value }, at: {}, revision: 0 } as const;
    try {
      await write(this.#federation.client(region), name, value);
    } catch (error) {
      if (error instanceof EnvCliError && error.outcomeUnknown)
        this.#operations.push({ ...base, endMicros: null, outcome: 'unknown' });
      throw error;
    }
    this.#operations.push({ ...base, endMicros: endMicrosNow(), outcome: 'done' });
    this.acknowledgedMs.get(region)!.push(performance.now());
  }

  async #read(region: string, client: number): Promise<void> {
    const startMicros = startMicrosNow();
    const { environments } = await this.#federation.client(region).environments.batchGet(this.#names, { consistency: 'strong' });
    const found: Record<string, Seen> = Object.fromEntries(this.#names.map((name) => [name, null]));
    for (const { name, variables } of environments) found[name] = { value: variables[0]!.value!, revision: 0 };
    this.#operations.push({ kind: 'read', client, startMicros, endMicros: endMicrosNow(), found });
    this.#readCounts.set(region, this.#readCounts.get(region)! + 1);
  }
}
