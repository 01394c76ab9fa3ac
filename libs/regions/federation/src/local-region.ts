import type { CommandResult } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import {
  type Directory,
  type Federation,
  type FederationEvent,
  FederationReader,
  GossipCluster,
  learn,
  type Region,
  type RegionIdentity,
} from '@env-cli/regions';

import type { Freshness, Propose, RegionPorts } from './ports.ts';
import { RegionError } from './region-error.ts';

/** Numbers of regions have this many random values for each millisecond, like the epochs of restored clusters. */
const numbersPerMs = 2 ** 11;

/** This region, as the tasks and calls of one member use it. */
export class LocalRegion {
  readonly ports: RegionPorts;
  readonly gossip: GossipCluster;
  readonly #reader = new FederationReader();
  readonly #waiters = new Set<() => void>();
  readonly #unsubscribe: () => void;
  #appliedCount = 0;

  constructor(ports: RegionPorts) {
    this.ports = ports;
    this.gossip = new GossipCluster(ports.gossipIntervalMs);
    this.#unsubscribe = ports.member.onApplied(() => {
      this.#appliedCount++;
      for (const wake of this.#waiters) wake();
    });
  }

  /** Rises when the state advances. Note it before a read, and pass it to {@link advanced}. */
  get appliedCount(): number {
    return this.#appliedCount;
  }

  read<T>(freshness: Freshness, work: (federation: Federation | null, tables: ReadTables) => T): Promise<T> {
    return this.ports.member.read(freshness, (tables) => work(this.#reader.read(tables), tables));
  }

  federation(freshness: Freshness): Promise<Federation | null> {
    return this.read(freshness, (federation) => federation);
  }

  /** Resolves when the state is newer than at `appliedCount`, or after `timeoutMs`. Rejects when `signal` aborts. */
  async advanced(appliedCount: number, timeoutMs: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (appliedCount === this.#appliedCount) await this.#wait(timeoutMs, signal, this.#waiters);
  }

  /** Rejects when `signal` aborts. */
  pause(ms: number, signal: AbortSignal): Promise<void> {
    return this.#wait(ms, signal, null);
  }

  /** Commits an event. Throws a `RegionError` if it no longer fits the state. */
  async change(event: FederationEvent, propose: Propose = this.ports.member.propose): Promise<void> {
    requireAccepted(await propose({ kind: 'change-regions', event }));
  }

  /** Commits the records of a directory, unless this region knows them. */
  async learn(directory: Directory, sender: RegionIdentity, propose?: Propose): Promise<void> {
    if (directory.regions.length + directory.placements.length === 0) return;
    const known = await this.federation('any');
    if (known !== null && learn(known, directory, sender) !== known)
      await this.change({ kind: 'learn', directory, sender }, propose);
  }

  /** An id or token. It is above all versions of a federation, which serve as tokens too. */
  randomId(): number {
    return 2 ** 48 + Math.floor(this.ports.random() * 2 ** 48);
  }

  /** The record of this region under a new number, above those of `known`. */
  newRecord(known: readonly Region[]): Region {
    const ms = Math.max(
      Math.floor(this.ports.clock.wallMs()),
      ...known.map(({ number }) => Math.floor(number / numbersPerMs) + 1),
    );
    return {
      ...this.ports.describe(),
      number: ms * numbersPerMs + Math.floor(this.ports.random() * numbersPerMs),
      version: 0,
      isRemoved: false,
    };
  }

  close(): void {
    this.#unsubscribe();
  }

  async #wait(ms: number, signal: AbortSignal, waiters: Set<() => void> | null): Promise<void> {
    signal.throwIfAborted();
    await new Promise<void>((resolve) => {
      const end = (): void => {
        cancel();
        waiters?.delete(end);
        signal.removeEventListener('abort', end);
        resolve();
      };
      const cancel = this.ports.clock.after(ms, end);
      waiters?.add(end);
      signal.addEventListener('abort', end);
    });
    signal.throwIfAborted();
  }
}

export function requireAccepted(result: CommandResult): void {
  if (result.kind !== 'refused') return;
  const { refusal } = result;
  if (refusal.code === 'regions-changed')
    throw RegionError.withNextStep('changed', 'the regions or placements changed meanwhile. Run the command again');
  throw new RegionError('unavailable', `the cluster refused a command of the federation: ${refusal.code}`);
}
