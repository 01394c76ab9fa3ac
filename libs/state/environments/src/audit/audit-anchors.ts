import { accessTimeMs } from '@env-cli/access';
import { binaryString, bytesOfBinaryString, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import type { CommandResult } from '../results/command-result.ts';

/** The state of a member's audit log at one time. Records up to `sequence` cannot be changed any more without notice. */
export interface AuditAnchor {
  readonly memberId: number;
  /** The number of the last record. */
  readonly sequence: number;
  /** The hash of all records up to this one. */
  readonly hash: Uint8Array;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
}

/** Length of the hash of an anchor. */
export const anchorHashBytes = 32;

/** A row for each hour of 100 days. Each anchor replaces the one of the same hour, and later the one that is 100 days older. */
const hoursMax = 2_400;
const hourMs = 3_600_000;

const format = 1;
/** The first character of the keys in the table `access`. */
const anchorPrefix = 'a';

/** Stores an anchor. The rows are not rules, so the version of the access rules stays. */
export function anchorAudit(
  transaction: StateTransaction,
  { memberId, sequence, hash }: Extract<CommandBody, { readonly kind: 'anchor-audit' }>,
): CommandResult {
  const { access, progress } = transaction;
  const timeMs = accessTimeMs(transaction);
  const key = new ByteWriter(8)
    .u32(memberId)
    .u16(Math.floor(timeMs / hourMs) % hoursMax)
    .take();
  const value = new ByteWriter(64).u8(format).varint(sequence).varint(timeMs).raw(hash).take();
  access.put(`${anchorPrefix}${binaryString(key)}`, value);
  return { kind: 'applied', revision: progress.revision };
}

/** Whether a row of the table `access` contains an anchor. */
export function isAuditAnchorKey(key: string): boolean {
  return key.startsWith(anchorPrefix);
}

/** The anchors of a member, oldest first. */
export function readAuditAnchors(tables: ReadTables, memberId: number): AuditAnchor[] {
  const from = new Uint8Array([anchorPrefix.charCodeAt(0), ...new ByteWriter(4).u32(memberId).take()]);
  const to = bytesOfBinaryString(`${binaryString(from)}\xff\xff\xff`);
  const rows = tables.range('access', { from, to, limit: hoursMax });
  return rows.map(({ value }) => decodeAnchor(memberId, value)).toSorted((a, b) => a.sequence - b.sequence);
}

function decodeAnchor(memberId: number, value: Uint8Array): AuditAnchor {
  const reader = new ByteReader(value);
  if (reader.u8() !== format) throw new MalformedBytes('an audit anchor has an unknown format');
  const anchor = { memberId, sequence: reader.varint(), timeMs: reader.varint(), hash: reader.raw(anchorHashBytes) };
  reader.end();
  return anchor;
}
