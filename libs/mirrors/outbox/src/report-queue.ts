import type { DeliveryStatus } from '@env-cli/mirroring';
import { ByteWriter } from '@env-cli/support';

import type { AttemptResult } from './attempt.ts';
import type { Job } from './job.ts';
import type { DeliveryReport, Host, ReportSink } from './ports.ts';
import type { KeyedHash } from './provider.ts';

/** The part of a job that is kept after its values are released. */
export type JobSummary = Pick<
  Job,
  'cause' | 'kind' | 'revision' | 'enqueuedIndex' | 'failedBefore' | 'hasSecrets' | 'secretOrigins'
>;

/** Creates the report of a finished attempt. */
export function reportOf(about: {
  readonly mirror: number;
  readonly environment: string;
  readonly job: JobSummary;
  readonly attempted: AttemptResult;
  readonly hash: KeyedHash;
  readonly choice: DeliveryStatus['choice'];
}): DeliveryReport {
  const { mirror, environment, job, attempted, hash, choice } = about;
  const { outcome, held } = attempted;
  const { revision, enqueuedIndex } = job;
  const status = choice === undefined ? outcome.status : { ...outcome.status, choice };
  const common = { mirror, environment, revision, enqueuedIndex, contentHash: new Uint8Array(), remoteVersion: '' };
  if (outcome.kind !== 'done') return { ...common, kind: 'failed', status };
  if (job.kind === 'withdraw') return { ...common, kind: 'withdrawn', status };
  const remoteVersion = held.length === 1 ? held[0]!.version : '';
  return { ...common, kind: 'delivered', contentHash: contentHashOf(held, hash), remoteVersion, status };
}

/** The hash of a single key, or a hash over the names and hashes of several keys. */
function contentHashOf(held: AttemptResult['held'], hash: KeyedHash): Uint8Array {
  if (held.length === 1) return bytesOfHex(held[0]!.valueHash);
  const writer = new ByteWriter();
  for (const { key, valueHash } of held) writer.text(key).text(valueHash);
  return bytesOfHex(hash(writer.take()));
}

function bytesOfHex(hex: string): Uint8Array {
  return new Uint8Array(hex.length >> 1).map((_, at) => Number.parseInt(hex.slice(2 * at, 2 * at + 2), 16));
}

interface PendingReport {
  readonly report: DeliveryReport;
  readonly resolve: (applied: boolean) => void;
}

/**
 * Minimum time between the starts of two proposals, in milliseconds. All members process a proposal, whatever its size, so that a
 * few large ones cost less than many small ones.
 */
const proposalSpacingMs = 50;

/** Proposes reports in batches. Reports that arrive during a proposal, or soon after its start, are in the next batch. */
export class ReportQueue {
  readonly #sink: ReportSink;
  readonly #term: number;
  readonly #batchMax: number;
  readonly #host: Host;
  readonly #onFailure: (error: unknown) => void;
  #notBeforeMs = -Infinity;
  #pending: PendingReport[] = [];
  #proposing = false;

  constructor(options: {
    readonly sink: ReportSink;
    readonly term: number;
    readonly batchMax: number;
    readonly host: Host;
    readonly onFailure: (error: unknown) => void;
  }) {
    this.#sink = options.sink;
    this.#term = options.term;
    this.#batchMax = options.batchMax;
    this.#host = options.host;
    this.#onFailure = options.onFailure;
  }

  /** Resolves with whether the report was applied. The number of running deliveries limits the length of the queue. */
  add(report: DeliveryReport): Promise<boolean> {
    return new Promise((resolve) => {
      this.#pending.push({ report, resolve });
      if (!this.#proposing) void this.#propose();
    });
  }

  async #propose(): Promise<void> {
    this.#proposing = true;
    while (this.#pending.length > 0) {
      const waitMs = this.#notBeforeMs - this.#host.nowMs();
      if (waitMs > 0 && this.#pending.length < this.#batchMax) {
        await new Promise<void>((resolve) => void this.#host.after(waitMs, resolve));
      }
      this.#notBeforeMs = this.#host.nowMs() + proposalSpacingMs;
      const batch = this.#pending.splice(0, this.#batchMax);
      let applied = true;
      try {
        await this.#sink.propose(
          this.#term,
          batch.map(({ report }) => report),
        );
      } catch (error) {
        applied = false;
        this.#onFailure(error);
      }
      for (const { resolve } of batch) resolve(applied);
    }
    this.#proposing = false;
  }
}
