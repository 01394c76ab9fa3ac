import { type AuditBatch, AuditChain, type AuditEvent, type AuditRecord, type ChainPosition, MergedEvents } from '@env-cli/audit';

import type { Audit, AuditCoverage, AuditedEvent } from '../../calls/audit/audit.ts';
import type { RecordFilter } from '../../calls/audit/record-filter.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { AuditFiles, type AuditFilesOptions, sha256Of } from './audit-files.ts';
import type { IdentifiedFile } from './earlier-files.ts';
import { chainFilesIn, createdMsOf, readEarlierFiles, readFiles } from './read-files.ts';

/** Interval in milliseconds at which records are synced. A power loss can lose the records of this time. */
const writeIntervalMs = 1_000;
/** Interval in milliseconds at which old files are deleted. */
const pruneIntervalMs = 3_600_000;
const defaultWaitingBytesMax = 64 * 2 ** 20;

export interface AuditLogOptions extends AuditFilesOptions {
  /** Whether the member refuses to reveal secrets while it cannot write records. */
  readonly required: boolean;
  /** Number of bytes that can wait for the disk. Above it, records are lost. Defaults to 64 MiB. */
  readonly waitingBytesMax?: number;
  /** Calls `run` repeatedly. Returns a function that stops it. */
  readonly every: (milliseconds: number, run: () => void) => () => void;
}

/**
 * The audit log of this member. No call waits for the disk: the records of one pass of the event loop are written after it, and synced once a second.
 *
 * If a write fails, the member keeps the records and tries again. In the meantime it refuses to reveal secrets, unless the audit
 * log is not required.
 */
export class AuditLog implements Audit {
  readonly #options: AuditLogOptions;
  readonly #files: AuditFiles;
  readonly #merged: MergedEvents;
  readonly #chain: AuditChain;
  readonly #stopTimers: readonly (() => void)[];
  /** Batches that are not synced, oldest first. */
  readonly #batches: AuditBatch[] = [];
  #batchBytes = 0;
  /** How many of them the operating system has. */
  #appendedCount = 0;
  /** The end of all work on the files, which must not overlap. At most one append and one sync wait. */
  #queue: Promise<void> = Promise.resolve();
  #isAppendDue = false;
  #isStopped = false;
  #writing: Promise<void> | null = null;
  #problem: string | null = null;
  #recorded = 0;
  #lost = 0;

  /** Opens the files. Throws an error of the file system. */
  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#files = new AuditFiles(options);
    this.#chain = new AuditChain({ member: options.memberId, after: this.#files.end, hash: sha256Of });
    this.#merged = new MergedEvents((event) => {
      this.#recorded++;
      this.#chain.add(event);
      if (!this.#isAppendDue) this.#appendSoon();
    });
    this.#stopTimers = [
      options.every(writeIntervalMs, () => void this.write()),
      options.every(pruneIntervalMs, () => void this.#files.prune()),
    ];
  }

  /** Why the member does not serve all calls. Null if records can be written, or if the audit log is not required. */
  get obstacle(): string | null {
    const isObstacle = this.#options.required && this.#problem !== null;
    return isObstacle ? `the audit log cannot be written: ${this.#problem}` : null;
  }

  /** The place after the last record on disk. */
  get end(): ChainPosition {
    return this.#files.end;
  }

  /** The files of this member, for the export and the copies. */
  get files(): Pick<AuditFiles, 'end' | 'numbers' | 'pathOf' | 'isExpired'> {
    return this.#files;
  }

  /** The earlier files and those of the chain, oldest first. */
  async allFiles(): Promise<IdentifiedFile[]> {
    return [...this.#files.earlier(), ...(await chainFilesIn(this.#options.folder))];
  }

  /** Number of files that were deleted before their time since the start. */
  get deletedEarly(): number {
    return this.#files.deletedEarly;
  }

  record(event: AuditedEvent): void {
    const { waitingBytesMax = defaultWaitingBytesMax } = this.#options;
    if (this.#batchBytes + this.#chain.bytes > waitingBytesMax) {
      this.#lost++;
      this.#problem ??= 'the disk is too slow for the audit log';
      return;
    }
    this.#merged.add(completed(event, this.#options.nowMs()));
  }

  /** Refuses an event that must not happen without a record. Throws {@link Refused}. */
  require(): void {
    const { obstacle: problem } = this;
    if (problem !== null) throw new Refused({ code: 'audit-unavailable', problem });
  }

  async *records(filter: RecordFilter): AsyncGenerator<readonly AuditRecord[]> {
    await this.write();
    yield* readFiles(
      this.#files.numbers().map((number) => this.#files.pathOf(number)),
      filter,
    );
  }

  earlierRecords(filter: RecordFilter): AsyncGenerator<readonly AuditRecord[]> {
    return readEarlierFiles(this.#files.earlier(), filter);
  }

  async coverage(): Promise<AuditCoverage> {
    const [oldest] = this.#files.numbers();
    return {
      startMs: oldest === undefined ? this.#options.nowMs() : await createdMsOf(this.#files.pathOf(oldest)),
      earlierStartMs: this.#files.earlier()[0]?.createdMs ?? null,
      hasDeleted: (oldest ?? this.#files.end.sequence + 1) > 1,
      hasUnwritten: this.#problem !== null || this.#lost > 0,
    };
  }

  /** Writes all waiting records. Resolves after they are synced, or after a failed attempt. */
  write(): Promise<void> {
    this.#writing ??= this.#enqueue(() => this.#write('synced')).finally(() => (this.#writing = null));
    return this.#writing;
  }

  /** As {@link write}, but also ends the counting of equal events, and includes the records after a running write. */
  async flush(): Promise<void> {
    await this.#writing;
    this.#merged.end();
    await this.write();
  }

  figures(): Promise<Record<string, number>> {
    return Promise.resolve({
      audit_records_total: this.#recorded,
      audit_lost_total: this.#lost,
      audit_files_deleted_early_total: this.#files.deletedEarly,
      audit_failed: this.#problem === null ? 0 : 1,
    });
  }

  /** Writes the remaining records and closes the files. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const stopTimer of this.#stopTimers) stopTimer();
    await this.flush();
    await this.#files.close();
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    return (this.#queue = this.#queue.then(work));
  }

  #appendSoon(): void {
    this.#isAppendDue = true;
    const append = async (): Promise<void> => {
      this.#isAppendDue = false;
      // A failing disk gets only one attempt each second.
      if (this.#problem === null && !this.#isStopped) await this.#write('appended');
    };
    setImmediate(() => void this.#enqueue(append));
  }

  async #write(goal: 'appended' | 'synced'): Promise<void> {
    if (goal === 'synced') this.#merged.advanceTo(this.#options.nowMs());
    const sealed = this.#chain.seal();
    if (sealed !== null) {
      this.#batches.push(sealed);
      this.#batchBytes += sealed.bytes.length;
    }
    try {
      while (this.#appendedCount < this.#batches.length) await this.#files.append(this.#batches[this.#appendedCount++]!);
      if (goal === 'appended') return;
      await this.#files.sync();
      // After a second, the buffers are in the old generation. They would keep their memory until the next full collection.
      for (const { bytes } of this.#batches.splice(0)) bytes.buffer.transfer(0);
      this.#batchBytes = 0;
      this.#appendedCount = 0;
      if (this.#problem !== null) this.#options.log.info('the audit log is written again');
      this.#problem = null;
    } catch (error) {
      this.#appendedCount = 0;
      const problem = error instanceof Error ? error.message : String(error);
      if (this.#problem !== problem)
        this.#options.log.warn({ problem }, 'the audit log cannot be written, and the member tries again every second');
      this.#problem = problem;
    }
  }
}

/** Named fields, because copying an object with unknown fields takes longer than all other work for a repeated event. */
function completed(event: AuditedEvent, timeMs: number): AuditEvent {
  const { principal = '', proof = '', address = '', method = '', verb, namespace = '', environments = [] } = event;
  const { object = '', revision = 0, outcome, reason = '', grant = '' } = event;
  return {
    timeMs,
    principal,
    proof,
    address,
    method,
    verb,
    namespace,
    environments,
    variables: event.variables,
    object,
    revision,
    outcome,
    reason,
    grant,
  };
}
