import { type Client, type Consistency, EnvCliError, type WriteAnswer } from '@env-cli/client';

/** A write as its client observed it. */
export interface LedgerWrite {
  readonly environment: string;
  /** Unique among all writes of the run. */
  readonly value: string;
  /** Null if the write was not acknowledged. It may or may not have been applied. */
  revision: number | null;
}

/** Records the responses to clients and compares them with the history of the cluster. */
export class Ledger {
  readonly writes: LedgerWrite[] = [];
  readonly failures = new Map<string, number>();
  /** Reads that returned an older revision than one that was acknowledged before the read. */
  readonly staleReads: string[] = [];
  strongReads = 0;
  /** The newest acknowledged revision of each environment. */
  readonly #newest = new Map<string, number>();
  readonly #lateWritesMax: number;

  /** A forwarded write has the revision 0 if it reached the copy too late. It must be in the history all the same. */
  constructor({ lateWritesMax = 0 }: { readonly lateWritesMax?: number } = {}) {
    this.#lateWritesMax = lateWritesMax;
  }

  get acknowledged(): readonly LedgerWrite[] {
    return this.writes.filter((write) => write.revision !== null);
  }

  newestOf(environment: string): number {
    return this.#newest.get(environment) ?? 0;
  }

  /** Writes unique values until the signal aborts, with at most `windowMax` concurrent writes. */
  async writeUntil(client: Client, environment: string, windowMax: number, signal: AbortSignal): Promise<void> {
    let next = 0;
    const writer = async (): Promise<void> => {
      while (!signal.aborted) {
        const write: LedgerWrite = { environment, value: `${environment} ${++next}`, revision: null };
        this.writes.push(write);
        await this.note(write, client.environments.set(environment, { X: write.value }, { createIfAbsent: true }));
      }
    };
    await Promise.all(Array.from({ length: windowMax }, writer));
  }

  /** Reads with strong consistency until the signal aborts, and records stale reads. */
  async readUntil(client: Client, environment: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) await this.read(client, environment, 'strong');
  }

  async read(client: Client, environment: string, consistency: Consistency): Promise<void> {
    const floor = this.newestOf(environment);
    try {
      const { environment: found } = await client.environments.get(environment, { consistency });
      this.strongReads++;
      if (found.modifyRevision < floor)
        this.staleReads.push(`${environment}: ${found.modifyRevision} after ${floor} was acknowledged`);
    } catch (error) {
      this.#failed(error, floor > 0);
    }
  }

  async note(write: LedgerWrite, result: Promise<WriteAnswer>): Promise<void> {
    try {
      const { revision } = await result;
      write.revision = revision;
      this.#newest.set(write.environment, Math.max(this.newestOf(write.environment), revision));
    } catch (error) {
      this.#failed(error, true);
    }
  }

  #failed(error: unknown, isKnown: boolean): void {
    if (!(error instanceof EnvCliError)) throw error;
    // Before the first write, the environment does not exist.
    if (error.reason === 'ENVIRONMENT_NOT_FOUND' && !isKnown) return;
    this.failures.set(error.reason, (this.failures.get(error.reason) ?? 0) + 1);
  }

  /** Compares the history of the environments with the acknowledged writes. Returns one line for each violation. */
  async violations(client: Client): Promise<string[]> {
    const violations: string[] = [];
    let lateWrites = 0;
    for (const environment of new Set(this.writes.map((write) => write.environment))) {
      const happened = new Map<string, number>();
      for await (const change of client.environments.history(environment, { pageSize: 1000 })) {
        const value = change.variables.find(({ name }) => name === 'X')?.after?.value ?? null;
        if (value === null) continue;
        const earlier = happened.get(value);
        if (earlier !== undefined) violations.push(`${value} was written twice: at ${earlier} and ${change.revision}`);
        happened.set(value, change.revision);
      }
      for (const write of this.writes) {
        if (write.environment !== environment || write.revision === null) continue;
        const revision = happened.get(write.value);
        if (revision === undefined) violations.push(`${write.value} was acknowledged at ${write.revision} and is lost`);
        else if (write.revision === 0 && lateWrites < this.#lateWritesMax) lateWrites++;
        else if (revision !== write.revision)
          violations.push(`${write.value} was acknowledged at ${write.revision} but the history contains it at ${revision}`);
      }
    }
    return violations;
  }
}
