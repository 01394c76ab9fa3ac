import type { DiskClaims } from '@env-cli/replica';
import { type ByteReader, ByteWriter } from '@env-cli/support';

import type { AcceptedStream } from './accepted-stream.ts';
import { readDiskClaims, writeDiskClaims } from './disk-claims-bytes.ts';

/** After this number of consumed bytes the sender is notified immediately. Smaller amounts are reported with the next check. */
const reportBytes = 256 * 1024;

/** Sent back on a stream of messages: the number of consumed bytes, and the claims about the receiver's disk. */
export interface ConsumptionReport {
  readonly consumedBytes: number;
  readonly diskClaims: DiskClaims;
  /** Whether a call on the receiver waits for commits. */
  readonly awaitsCommits: boolean;
}

export function readConsumptionReport(reader: ByteReader): ConsumptionReport {
  const report = {
    consumedBytes: reader.u64(),
    diskClaims: readDiskClaims(reader),
    awaitsCommits: reader.u8() !== 0,
  };
  reader.end();
  return report;
}

/** Counts the consumed bytes of an incoming stream and reports them to its sender. */
export class ConsumptionReporter {
  readonly #stream: Pick<AcceptedStream, 'write'>;
  #awaitsCommits: boolean;
  #reportedAwaiting = true;
  #bytes = 0;
  #reportedBytes = 0;
  #diskClaims: DiskClaims;

  constructor(stream: Pick<AcceptedStream, 'write'>, { diskClaims, awaitsCommits }: Omit<ConsumptionReport, 'consumedBytes'>) {
    this.#awaitsCommits = awaitsCommits;
    this.#stream = stream;
    this.#diskClaims = diskClaims;
    this.#write();
  }

  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes - this.#reportedBytes >= reportBytes) this.#write();
  }

  /** Reports immediately that this member waits for commits. The end of the wait is part of the next regular report. */
  setAwaitsCommits(awaitsCommits: boolean): void {
    this.#awaitsCommits = awaitsCommits;
    if (awaitsCommits && !this.#reportedAwaiting) this.#write();
  }

  /** Called with each check. Sends a report if something has changed. */
  report(diskClaims: DiskClaims): void {
    const { term, votedFor, entryTerm, entryIndex } = this.#diskClaims;
    const moved =
      diskClaims.term !== term ||
      diskClaims.votedFor !== votedFor ||
      diskClaims.entryTerm !== entryTerm ||
      diskClaims.entryIndex !== entryIndex;
    this.#diskClaims = diskClaims;
    if (moved || this.#bytes !== this.#reportedBytes) this.#write();
  }

  #write(): void {
    this.#reportedBytes = this.#bytes;
    const writer = writeDiskClaims(new ByteWriter(48).u64(this.#bytes), this.#diskClaims);
    this.#reportedAwaiting = this.#awaitsCommits;
    this.#stream.write(writer.u8(this.#awaitsCommits ? 1 : 0).take());
  }
}
