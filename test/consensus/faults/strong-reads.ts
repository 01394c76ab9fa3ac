import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect } from '@env-cli/client';

import { electionMs, recoveryMsMax } from './trial.ts';
import type { Workload } from './workload.ts';

/**
 * Pause in milliseconds between two reads of a reader. Several reads fall into each step of a membership change, and the machine
 * is not overloaded.
 */
const pauseMs = 20;
/** The client number of the first reader in the history. The clients of the workload have smaller numbers. */
const firstNumber = 1000;

/** One strong read, in the monotonic time of this process. */
export interface StrongRead {
  readonly reader: string;
  readonly startMs: number;
  readonly endMs: number;
  /** The error, or null if the read succeeded. */
  readonly failure: string | null;
}

/** Readers that make strong reads, one at a time each, and record the start, the end and the error of each read. */
export class StrongReads {
  readonly made: StrongRead[] = [];
  readonly #workload: Workload;
  readonly #readers = new Map<string, { readonly over: AbortController; readonly running: Promise<void> }>();
  #number = firstNumber;

  constructor(workload: Workload) {
    this.#workload = workload;
  }

  /** Starts a reader. With several addresses it behaves like any client of the SDK, with one it stays at that member. */
  async begin(reader: string, addresses: string, options: { readonly followLeader: boolean }): Promise<void> {
    // A read that takes longer than one election timeout counts as failed. The first connection can take longer on a busy machine.
    const client = await connect(addresses, { ...options, timeoutMs: electionMs, connectTimeoutMs: recoveryMsMax });
    // Only a client that has written moves to the leader.
    if (options.followLeader)
      await client.environments.set('reader', { NAME: reader }, { createIfAbsent: true, timeoutMs: recoveryMsMax });
    const over = new AbortController();
    const running = this.#read(reader, client, over.signal);
    running.catch(() => undefined);
    this.#readers.set(reader, { over, running });
  }

  /** Stops a reader after its current read. */
  async end(reader: string): Promise<void> {
    const { over, running } = this.#readers.get(reader)!;
    over.abort();
    this.#readers.delete(reader);
    await running;
  }

  async endAll(): Promise<void> {
    await Promise.all([...this.#readers.keys()].map((reader) => this.end(reader)));
  }

  async #read(reader: string, client: Client, over: AbortSignal): Promise<void> {
    const number = this.#number++;
    try {
      while (!over.aborted) {
        const startMs = performance.now();
        const failed = await this.#workload.readOnce(client, number);
        const failure = failed === null ? null : `${failed.reason}: ${failed.message}`;
        this.made.push({ reader, startMs, endMs: performance.now(), failure });
        await pause(pauseMs);
      }
    } finally {
      await client.close();
    }
  }
}

/** A period in the reads of one reader, in milliseconds. */
export interface Stretch {
  readonly reader: string;
  readonly startMs: number;
  readonly lengthMs: number;
  /** The error of the first failed read in the period, or null. */
  readonly failure: string | null;
}

/**
 * The longest period in which all strong reads of a reader failed. It starts with the first failed read. It ends with the end of
 * the next successful read, or with the last read. Null if no read failed.
 */
export function longestFailure(reads: readonly StrongRead[]): Stretch | null {
  return longest(reads, (own) => {
    const stretches: Stretch[] = [];
    let first: StrongRead | null = null;
    for (const read of own) {
      if (read.failure !== null) first ??= read;
      if (first !== null) stretches.push(stretchOf(first, first.startMs, read.endMs));
      if (read.failure === null) first = null;
    }
    return stretches;
  });
}

/** The longest time between the ends of two successive successful reads of one reader. */
export function longestGap(reads: readonly StrongRead[]): Stretch | null {
  return longest(reads, (own) => {
    const successful = own.filter(({ failure }) => failure === null);
    return successful.slice(1).map((read, at) => stretchOf(read, successful[at]!.endMs, read.endMs));
  });
}

function stretchOf({ reader, failure }: StrongRead, startMs: number, endMs: number): Stretch {
  return { reader, startMs, lengthMs: endMs - startMs, failure };
}

function longest(reads: readonly StrongRead[], stretchesOf: (own: readonly StrongRead[]) => readonly Stretch[]): Stretch | null {
  const stretches = Object.values(Object.groupBy(reads, ({ reader }) => reader)).flatMap((own) => stretchesOf(own!));
  return stretches.reduce<Stretch | null>((most, one) => (one.lengthMs > (most?.lengthMs ?? -1) ? one : most), null);
}
