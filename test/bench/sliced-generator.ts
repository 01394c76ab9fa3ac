import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

import { ended } from './client-process.ts';
import type { UnaryRequests } from './requests.ts';
import type { UnaryReport } from './unary-load.ts';

export interface SlicedGeneratorOptions extends UnaryRequests {
  /** The program of etcd/unary/main.go. */
  readonly generator: string;
  readonly address: string;
  /** The requests are written to this file. */
  readonly file: string;
}

/** A load generator that makes one call at a time, in slices. It keeps its connection between them. */
export class SlicedGenerator {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #reports: AsyncIterator<string>;
  readonly #method: string;

  constructor({ generator, address, method, requests, file }: SlicedGeneratorOptions) {
    writeFileSync(file, Buffer.concat(requests));
    const args = [`-address=${address}`, `-method=${method}`, `-requests=${file}`, '-slices'];
    this.#child = spawn(generator, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    // `measure` reports a generator that has exited.
    this.#child.stdin.on('error', () => undefined);
    this.#reports = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#method = method;
  }

  /** Returns the median latency of one slice in milliseconds, or its duration if no call ended in it. Rejects if a call fails. */
  async measure(sliceMs: number): Promise<number> {
    this.#child.stdin.write(`${sliceMs}ms\n`);
    const line = await this.#reports.next();
    if (line.done === true) throw new Error(`the load generator for ${this.#method} has exited`);
    const { operations, p50Ms, failures, firstFailure } = JSON.parse(line.value) as UnaryReport;
    if (failures > 0) throw new Error(`${this.#method} failed: ${firstFailure}`);
    return operations === 0 ? sliceMs : p50Ms;
  }

  async close(): Promise<void> {
    await ended(this.#child);
  }
}
