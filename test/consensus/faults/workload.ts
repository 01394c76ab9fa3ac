import {
  type Client,
  type Condition,
  connect,
  EnvCliError,
  type Environment,
  type TlsOptions,
  type WriteAnswer,
} from '@env-cli/client';
import { setTimeout as pause } from 'node:timers/promises';

import type { Random } from '../../support/random.ts';
import { endMicrosNow, History, type Operation, type Seen, startMicrosNow, type WriteOperation } from './history.ts';

/** The prefix of all environments in the workload. */
export const loadPrefix = 'faults/';

/** Number of operations after which a new segment starts. With more, porcupine needs much longer to find an order. */
const segmentOperationsMax = 4000;
/** Number of environments in a segment. With few environments, several clients write to each of them. */
const environmentsCount = 4;
/** The requested limit in milliseconds for reads with bounded staleness. */
const staleMsMax = 500;

const writersCount = 5;
/** Number of clients with a short timeout. They often do not learn the outcome of a write. */
const shortTimeoutCount = 2;
const shortTimeoutMs = 700;
const longTimeoutMs = 30_000;

/**
 * A part of the run with its own environments. A history is short enough for porcupine because each segment is checked
 * separately. Revisions are checked across segments (see checks.ts).
 */
interface Segment {
  readonly names: readonly string[];
  readonly history: History;
}

/** Clients that write and read until they are stopped, and record all results. */
export class Workload {
  readonly segments: Segment[] = [];
  /** Violations that are visible in a single response: a broken guarantee of a read token or of bounded staleness. */
  readonly violations: string[] = [];
  /** The number of errors that clients received, by reason. */
  readonly failures = new Map<string, number>();
  /** The values of writes that certainly failed. */
  readonly notDone = new Set<string>();
  readonly counts = { written: 0, refused: 0, unknown: 0, strongReads: 0, tokenReads: 0, boundedReads: 0 };
  readonly #random: Random;
  readonly #pauseMs: number;
  readonly #over = new AbortController();
  readonly #clients: Client[] = [];
  readonly #newest: { revision: number; endMicros: number }[] = [];
  #newestRevision = 0;
  /** The newest acknowledged write and its read token, for reads at other members. */
  #latestWrite: { readonly environment: string; readonly revision: number; readonly token: string } | null = null;
  #values = 0;
  #running: Promise<unknown> = Promise.resolve();

  /** `pauseMs` is the pause of a client between two operations. */
  constructor(random: Random, pauseMs: number) {
    this.#random = random;
    this.#pauseMs = pauseMs;
    this.#startSegment();
  }

  /** Starts clients that know all addresses, and clients that stay at one of `pinnedAddresses`. */
  async start(addresses: readonly string[], pinnedAddresses: readonly string[] = addresses, tls?: TlsOptions): Promise<void> {
    const open = async (at: string | readonly string[], timeoutMs: number, followLeader: boolean): Promise<Client> => {
      const client = await connect(at, { timeoutMs, followLeader, connectTimeoutMs: longTimeoutMs, ...(tls && { tls }) });
      this.#clients.push(client);
      return client;
    };
    const writers = await Promise.all(Array.from({ length: writersCount }, () => open(addresses, longTimeoutMs, true)));
    const impatient = await Promise.all(Array.from({ length: shortTimeoutCount }, () => open(addresses, shortTimeoutMs, true)));
    const pinned = await Promise.all(pinnedAddresses.map((address) => open(address, shortTimeoutMs * 2, false)));
    const loops = [
      ...[...writers, ...impatient].map((client) => (id: number) => this.#writeOnce(client, id)),
      ...pinned.map((client) => (id: number) => this.readOnce(client, id)),
      ...pinned.map((client) => (_id: number) => this.#readByToken(client)),
      ...pinned.map((client) => (_id: number) => this.#readBounded(client)),
    ];
    this.#running = Promise.all(loops.map((once, id) => this.#repeat(() => once(id))));
    this.#running.catch(() => this.#over.abort());
  }

  /** Waits for the running operations and closes all clients. Rejects if a client failed unexpectedly. */
  async stop(): Promise<void> {
    this.#over.abort();
    await this.#running;
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  get #segment(): Segment {
    return this.segments.at(-1)!;
  }

  get operations(): Operation[] {
    return this.segments.flatMap(({ history }) => history.operations);
  }

  #startSegment(): void {
    const number = this.segments.length + 1;
    const names = Array.from({ length: environmentsCount }, (_, i) => `${loadPrefix}${number}/${String.fromCharCode(97 + i)}`);
    this.segments.push({ names, history: new History() });
  }

  async #repeat(once: () => Promise<unknown>): Promise<void> {
    while (!this.#over.signal.aborted) {
      await once();
      await pause(this.#pauseMs);
    }
  }

  async #writeOnce(client: Client, id: number): Promise<void> {
    if (this.#segment.history.operations.length >= segmentOperationsMax) this.#startSegment();
    const { names, history } = this.#segment;
    const [one, other] = [this.#random.pick(names), this.#random.pick(names)];
    const value = `v${++this.#values}`;
    const kind = this.#random.fraction();
    const targets = kind < 0.2 ? [...new Set([one, other])] : [one];
    const at: Record<string, number> = {};
    if (kind > 0.6) {
      const known = await this.#readStrong(client, id, [one], history);
      if (known instanceof EnvCliError) return;
      at[one] = known[one]?.revision ?? 0;
    }
    const conditions: Condition[] = Object.entries(at).map(([environment, revision]) =>
      revision === 0 ? { kind: 'absent', environment } : { kind: 'at-revision', environment, revision },
    );
    const operations = targets.map((environment) => ({
      kind: 'set' as const,
      environment,
      variables: { X: value },
      createIfAbsent: true,
    }));
    const startMicros = startMicrosNow();
    const base = {
      kind: 'write',
      client: id,
      startMicros,
      sets: Object.fromEntries(targets.map((name) => [name, value])),
      at,
    } as const;
    const ended = (rest: Pick<WriteOperation, 'endMicros' | 'outcome' | 'revision'>): void => history.add({ ...base, ...rest });
    let response: WriteAnswer;
    try {
      response = await client.environments.write({ operations, conditions });
    } catch (error) {
      const endMicros = endMicrosNow();
      const failure = this.#failed(error);
      if (failure.outcomeUnknown) {
        this.counts.unknown++;
        ended({ endMicros: null, outcome: 'unknown', revision: 0 });
      } else {
        this.notDone.add(value);
        // The response to a repeated request no longer contains the reason of the refusal. Only a condition can have caused it.
        const isRefusal = failure.reason === 'CONDITION_FAILED' || failure.reason === 'REPLAYED_REFUSAL';
        if (!isRefusal || conditions.length === 0) return;
        this.counts.refused++;
        ended({ endMicros, outcome: 'refused', revision: 0 });
      }
      return;
    }
    const endMicros = endMicrosNow();
    this.counts.written++;
    ended({ endMicros, outcome: 'done', revision: response.revision });
    this.#acknowledged(response, endMicros, one);
  }

  #acknowledged({ revision, header }: WriteAnswer, endMicros: number, environment: string): void {
    this.#latestWrite = { environment, revision, token: header.token };
    if (revision <= this.#newestRevision) return;
    this.#newestRevision = revision;
    this.#newest.push({ revision, endMicros });
  }

  /** Makes one strong read of the current segment. Returns the error, or null. */
  async readOnce(client: Client, id: number): Promise<EnvCliError | null> {
    const { names, history } = this.#segment;
    const requested = this.#random.fraction() < 0.3 ? names : [this.#random.pick(names)];
    const found = await this.#readStrong(client, id, requested, history);
    if (found instanceof EnvCliError) return found;
    this.counts.strongReads++;
    return null;
  }

  /** Makes a strong read and adds it to the history. Returns the environments or the error. */
  async #readStrong(
    client: Client,
    id: number,
    names: readonly string[],
    history: History,
  ): Promise<Record<string, Seen> | EnvCliError> {
    const startMicros = startMicrosNow();
    try {
      const { environments } = await client.environments.batchGet(names, { consistency: 'strong' });
      const endMicros = endMicrosNow();
      const found: Record<string, Seen> = Object.fromEntries(names.map((name) => [name, null]));
      for (const environment of environments) found[environment.name] = seenOf(environment);
      history.add({ kind: 'read', client: id, startMicros, endMicros, found });
      return found;
    } catch (error) {
      return this.#failed(error);
    }
  }

  /** Reads the newest acknowledged write at this member, with the read token of that write. */
  async #readByToken(client: Client): Promise<void> {
    const latestWrite = this.#latestWrite;
    if (latestWrite === null) return;
    const { environment, revision, token } = latestWrite;
    try {
      const response = await client.environments.get(environment, { consistency: 'read-your-writes', token });
      this.counts.tokenReads++;
      const { modifyRevision } = response.environment;
      if (modifyRevision < revision || response.header.revision < revision)
        this.violations.push(
          `member ${response.header.memberId} returned revision ${modifyRevision} of ${environment} for the read token of revision ${revision}`,
        );
    } catch (error) {
      const failure = this.#failed(error);
      if (failure.reason === 'ENVIRONMENT_NOT_FOUND')
        this.violations.push(`${environment} was not found with the read token of its revision ${revision}`);
    }
  }

  /** A read with bounded staleness must contain all writes that were acknowledged before the bound. */
  async #readBounded(client: Client): Promise<void> {
    const boundMicros = startMicrosNow() - staleMsMax * 1000;
    const floor = this.#newest.findLast(({ endMicros }) => endMicros <= boundMicros)?.revision ?? 0;
    try {
      const response = await client.environments.batchGet(this.#segment.names, { consistency: { maxLagMs: staleMsMax } });
      this.counts.boundedReads++;
      if (response.header.revision < floor)
        this.violations.push(
          `member ${response.header.memberId} returned revision ${response.header.revision}, but ${floor} was acknowledged more than ${staleMsMax} ms before`,
        );
    } catch (error) {
      this.#failed(error);
    }
  }

  #failed(error: unknown): EnvCliError {
    if (!(error instanceof EnvCliError)) throw error;
    this.failures.set(error.reason, (this.failures.get(error.reason) ?? 0) + 1);
    return error;
  }
}

function seenOf(environment: Environment): Seen {
  const value = environment.variables.find(({ name }) => name === 'X')?.value;
  return { value: value ?? '(none)', revision: environment.modifyRevision };
}
