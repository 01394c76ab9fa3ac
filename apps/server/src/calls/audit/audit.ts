import type { AuditEvent, AuditRecord } from '@env-cli/audit';

import { token } from '../../base/providers.ts';
import type { RecordFilter } from './record-filter.ts';

/** An event without its time. Empty fields can be omitted. */
export type AuditedEvent = Pick<AuditEvent, 'verb' | 'outcome'> & Partial<Omit<AuditEvent, 'timeMs'>>;

/** What the files of a member contain. */
export interface AuditCoverage {
  /** The creation of the oldest file, or the present time without a file. */
  readonly startMs: number;
  /** The creation of the oldest file from before a restore. Null if there is none. */
  readonly earlierStartMs: number | null;
  readonly hasDeleted: boolean;
  /** Whether records wait for a failed disk, or were lost since the start of the process. */
  readonly hasUnwritten: boolean;
}

/** Receives the events that operators must find later. Calls and mirrors report to it. */
export interface Audit {
  /** Records an event without waiting for the disk. */
  record(event: AuditedEvent): void;
  /** Refuses an event that must not happen without a record. Throws `Refused`. */
  require(): void;
  /** The matching records of this member, oldest first. */
  records(filter: RecordFilter): AsyncIterable<readonly AuditRecord[]>;
  /** The matching records from before a restore. */
  earlierRecords(filter: RecordFilter): AsyncIterable<readonly AuditRecord[]>;
  coverage(): Promise<AuditCoverage>;
}

async function* noRecords(): AsyncGenerator<never> {}

/** Records nothing. For tests of other parts. */
export const noAudit: Audit = {
  record: () => undefined,
  require: () => undefined,
  records: noRecords,
  earlierRecords: noRecords,
  coverage: () => Promise.resolve({ startMs: 0, earlierStartMs: null, hasDeleted: false, hasUnwritten: false }),
};

export const AUDIT = token<Audit>('audit');
