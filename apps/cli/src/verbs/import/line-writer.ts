import type { Client, EnvCliError, Operation, WriteAnswer, WriteOptions } from '@env-cli/client';

import { CliError } from '../../errors/cli-error.ts';
import type { EnvironmentLine } from '../../formats/environment-line.ts';
import {
  type EmptyFlags,
  keptValuesOf,
  lossError,
  needsGuard,
  nothingKept,
  readIfAllowed,
  withoutKept,
} from '../../writing/kept-values.ts';
import type { MirrorWait } from '../../writing/mirror-wait.ts';
import { untilUnchanged } from '../../writing/value-guard.ts';
import { TemporaryNames } from './temporary-names.ts';

export const lineWriterLimits = {
  /** Maximum number of environments in one write. Measured: 10 need a quarter less processor time than 1, and 100 not less than 10. */
  writeEnvironmentsMax: 10,
  /** Maximum length of the lines in one write, in characters. The cluster accepts writes of 1 MiB, and larger ones for one environment. */
  writeCharactersMax: 256 * 1024,
  /** Maximum number of writes without a response. */
  writesInFlightMax: 256,
  /** Maximum length of the lines in all writes without a response, in characters. It limits the memory. A longer line is written alone. */
  inFlightCharactersMax: 16 * 1024 * 1024,
  /** Number of writes that look for temporary values by themselves. Later writes do so only if a list of the namespace suggests it. */
  unlistedWritesMax: 10,
  /** Maximum number of writes that look for temporary values at the same time. Each needs a preview. */
  readingWritesMax: 32,
} as const;

export interface LineWriterOptions extends EmptyFlags {
  readonly replace: boolean;
  readonly createIfAbsent: boolean;
  readonly write: WriteOptions;
  readonly wait?: MirrorWait;
  /** Called when environments are written. */
  readonly onWritten: (count: number) => void;
  readonly onResponse?: (response: WriteAnswer) => Promise<void>;
  /** Called with a sentence about variables that were left out. */
  readonly onKept?: (note: string) => void;
  /** Called when a line was not written. */
  readonly onFailed?: () => void;
}

/** A line whose environment was not written. */
export interface FailedLine {
  readonly line: number;
  readonly environment: EnvironmentLine;
  readonly error: EnvCliError | CliError;
}

interface Entry {
  readonly line: number;
  readonly environment: EnvironmentLine;
}

/**
 * Writes the environments of many lines: several in each write, and several writes at a time. Lines with the same environment are written in
 * their order.
 */
export class LineWriter {
  readonly #client: Client;
  readonly #options: LineWriterOptions;
  readonly #temporaryNames: TemporaryNames;
  /** The last write in each of the `readingWritesMax` queues. */
  readonly #readingWrites: Promise<WriteAnswer>[] = [];
  #callCount = 0;
  #next: Entry[] = [];
  #nextCharacters = 0;
  #inFlightCharacters = 0;
  /** The writes in flight. They never reject. */
  readonly #writes = new Set<Promise<void>>();
  /** The write in flight of each environment. */
  readonly #writeOf = new Map<string, Promise<void>>();
  /** The first line that was not written. No write of a later line starts after it is set. */
  failed: FailedLine | null = null;
  /** Number of written environments. */
  written = 0;
  /** Number of variables that were left out of them. */
  skipped = 0;
  /** Whether a write changed anything. */
  changed = false;

  constructor(client: Client, options: LineWriterOptions) {
    this.#client = client;
    this.#options = options;
    this.#temporaryNames = new TemporaryNames(client);
  }

  /** Adds an environment. Waits while too many writes are in flight, or while an earlier line of the same environment is. */
  async add(line: number, environment: EnvironmentLine, characters: number): Promise<void> {
    const { writeEnvironmentsMax, writeCharactersMax } = lineWriterLimits;
    const isFull = this.#next.length === writeEnvironmentsMax || this.#nextCharacters + characters > writeCharactersMax;
    // The guard reads the state before the write, so it would not see a secret of an earlier line in the same write.
    const followsOwnLine =
      this.#next.some((each) => each.environment.name === environment.name) && needsGuard(environment, this.#options);
    if (isFull || followsOwnLine) await this.#send();
    // A write that ends can send the next one, which can contain an earlier line of the same environment.
    while (this.#writeOf.has(environment.name)) await this.#writeOf.get(environment.name);
    this.#next.push({ line, environment });
    this.#nextCharacters += characters;
  }

  /**
   * Sends the environments so far if the cluster has nothing to do, so that the lines of a slow program are written at once. The end of the last
   * write in flight does the same.
   */
  async sendIfIdle(): Promise<void> {
    if (this.#writes.size === 0) await this.#send();
  }

  /** Sends the last environments, and waits for all writes. */
  async end(): Promise<void> {
    await this.#send();
    await Promise.all(this.#writes);
  }

  async #send(): Promise<void> {
    while (this.#mustWait()) await Promise.race(this.#writes);
    const entries = this.#next;
    const characters = this.#nextCharacters;
    this.#next = [];
    this.#nextCharacters = 0;
    if (entries.length === 0 || this.failed !== null) return;
    const write = this.#write(entries).finally(() => {
      this.#writes.delete(write);
      this.#inFlightCharacters -= characters;
      for (const { environment } of entries) this.#writeOf.delete(environment.name);
      void this.sendIfIdle();
    });
    this.#writes.add(write);
    this.#inFlightCharacters += characters;
    for (const { environment } of entries) this.#writeOf.set(environment.name, write);
  }

  #mustWait(): boolean {
    const { writesInFlightMax, inFlightCharactersMax } = lineWriterLimits;
    if (this.#writes.size === 0) return false;
    return this.#writes.size >= writesInFlightMax || this.#inFlightCharacters + this.#nextCharacters > inFlightCharactersMax;
  }

  /** If the cluster refuses a write with several environments, each is written alone, so that the error is that of one line. */
  async #write(entries: readonly Entry[]): Promise<void> {
    const [first] = entries;
    try {
      const isGuarded = entries.some(({ environment }) => needsGuard(environment, this.#options));
      const operations = entries.flatMap(({ environment }) => this.#operationsOf(environment));
      const response = await (isGuarded
        ? untilUnchanged(() => this.#writeGuarded(entries))
        : this.#call(first!.line, { operations }));
      if (this.#options.onResponse) await this.#options.onResponse(response);
      this.changed ||= response.changed;
      this.written += entries.length;
      this.#options.onWritten(entries.length);
    } catch (error) {
      const isRefused = error instanceof CliError || (error as EnvCliError).details?.metadata['reason'] !== undefined;
      if (entries.length > 1 && isRefused) {
        for (const entry of entries) if (!this.#hasFailedBefore(entry.line)) await this.#write([entry]);
      } else if (!this.#hasFailedBefore(first!.line)) {
        this.failed = { ...first!, error: error as EnvCliError | CliError };
        this.#options.onFailed?.();
      }
    }
  }

  async #writeGuarded(entries: readonly Entry[]): Promise<WriteAnswer> {
    const parts = await Promise.all(
      entries.map(async ({ environment: line }) => {
        if (!needsGuard(line, this.#options)) return { line, kept: nothingKept, home: undefined };
        const present = await readIfAllowed(this.#client, line.name, 'masked');
        const kept = await keptValuesOf(
          this.#client,
          { environment: line.name, variables: line.variables },
          present,
          this.#options,
        );
        if (kept.problem !== null) throw lossError(kept.problem);
        const variables = withoutKept(line.variables, kept, this.#options.replace ? present : null);
        return { line: { ...line, variables }, kept, home: present?.home };
      }),
    );
    const response = await this.#call(
      entries[0]!.line,
      {
        operations: parts.flatMap(({ line }) => this.#operationsOf(line)),
        conditions: parts.flatMap(({ kept }) => kept.conditions),
      },
      parts.find(({ home }) => home !== undefined)?.home,
    );
    for (const { kept } of parts) {
      this.skipped += kept.names.size;
      if (kept.note !== null) this.#options.onKept?.(kept.note);
    }
    return response;
  }

  async #call(firstLine: number, write: Parameters<Client['environments']['write']>[0], home?: string): Promise<WriteAnswer> {
    const send = (options: WriteOptions): Promise<WriteAnswer> =>
      this.#client.environments.write(write, { ...this.#options.write, ...options, ...(home !== undefined && { home }) });
    const { wait } = this.#options;
    if (wait === undefined) return await send({});
    const { unlistedWritesMax, readingWritesMax } = lineWriterLimits;
    const index = this.#callCount++;
    const names = write.operations.map(({ environment }) => environment);
    const skipsReads = index >= unlistedWritesMax && !(await this.#temporaryNames.mayInclude(names));
    if (skipsReads && !this.#hasFailedBefore(firstLine))
      return await wait.write(({ returns: _returns, ...options }) => send(options));
    const queue = index % readingWritesMax;
    const response = Promise.allSettled([this.#readingWrites[queue]]).then(() => {
      // In an outage, each write of the queue would otherwise wait for its own timeout.
      if (this.#hasFailedBefore(firstLine)) throw this.failed!.error;
      return wait.write(send);
    });
    this.#readingWrites[queue] = response;
    return await response;
  }

  #hasFailedBefore(line: number): boolean {
    return this.failed !== null && this.failed.line <= line;
  }

  #operationsOf({ name, variables, labels, description }: EnvironmentLine): readonly Operation[] {
    const { replace, createIfAbsent } = this.#options;
    const operations: Operation[] = [{ kind: replace ? 'replace' : 'set', environment: name, variables, createIfAbsent }];
    if (Object.keys(labels).length > 0) operations.push({ kind: 'label', environment: name, set: labels });
    if (description !== '') operations.push({ kind: 'describe', environment: name, description });
    return operations;
  }
}
