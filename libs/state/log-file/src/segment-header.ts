import { crc32 } from 'node:zlib';
import { equalBytes, hexOf } from '@env-cli/support';

import { LogFileError } from './log-file-error.ts';

/** The owner of a log. A member that lost its disk returns with another disk id. */
export interface LogIdentity {
  /** 16 random bytes. */
  readonly clusterId: Uint8Array;
  /** 1 … 2^32 − 1. */
  readonly memberId: number;
  /** 16 random bytes. */
  readonly diskId: Uint8Array;
}

/**
 * The alignment of batches, and the size of a segment header.
 *
 * Equal to the page size of the kernel. A write then never needs to read a page first, and never shares a page with an older
 * batch, which a torn page after a power failure would destroy.
 */
export const pageBytes = 4096;

/** The version of the segment format: header, batches and entries. Increase it with every change of the layout. */
export const formatVersion = 1;

const magic = Uint8Array.from('ENVLOGSG', (letter) => letter.charCodeAt(0));
const crcAt = 8;
const versionAt = 12;
const segmentAt = 16;
export const saltBytes = 8;
const saltAt = 24;
const clusterAt = 32;
const diskAt = 48;
const memberAt = 64;

/** The header of a segment file. */
export interface SegmentHeader {
  readonly id: number;
  /**
   * Random bytes that every batch of the segment repeats. Old batches in a reused file, and copies of batches inside values, do
   * not contain them and are ignored.
   */
  readonly salt: Uint8Array;
}

export function encodeSegmentHeader(header: SegmentHeader, identity: LogIdentity): Uint8Array {
  const bytes = new Uint8Array(pageBytes);
  const view = new DataView(bytes.buffer);
  bytes.set(magic);
  view.setUint32(versionAt, formatVersion);
  view.setBigUint64(segmentAt, BigInt(header.id));
  bytes.set(header.salt, saltAt);
  bytes.set(identity.clusterId, clusterAt);
  bytes.set(identity.diskId, diskAt);
  view.setUint32(memberAt, identity.memberId);
  view.setUint32(crcAt, crc32(bytes.subarray(versionAt)));
  return bytes;
}

/** Decodes a segment header. Refuses other formats, damage, and segments of other members. */
export function decodeSegmentHeader(bytes: Uint8Array, path: string, identity: LogIdentity): SegmentHeader {
  if (bytes.length < pageBytes || !equalBytes(bytes.subarray(0, magic.length), magic)) {
    throw new LogFileError('log-damaged', path, 'the file is not a log segment');
  }
  const head = bytes.subarray(0, pageBytes);
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength);
  const version = view.getUint32(versionAt);
  if (version !== formatVersion) {
    throw new LogFileError(
      'log-format',
      path,
      `the segment has format ${version}, but this release supports format ${formatVersion}`,
    );
  }
  if (view.getUint32(crcAt) !== crc32(head.subarray(versionAt))) {
    throw new LogFileError('log-damaged', path, 'the header of the segment has a wrong checksum');
  }
  const found: LogIdentity = {
    clusterId: head.subarray(clusterAt, diskAt),
    diskId: head.subarray(diskAt, memberAt),
    memberId: view.getUint32(memberAt),
  };
  const difference = differenceOf(found, identity);
  if (difference !== null) throw new LogFileError('log-foreign', path, difference);
  return { id: Number(view.getBigUint64(segmentAt)), salt: head.slice(saltAt, saltAt + saltBytes) };
}

function differenceOf(found: LogIdentity, own: LogIdentity): string | null {
  if (!equalBytes(found.clusterId, own.clusterId)) {
    return `the log belongs to cluster ${hexOf(found.clusterId)}, but this member belongs to cluster ${hexOf(own.clusterId)}`;
  }
  if (found.memberId !== own.memberId) return `the log belongs to member ${found.memberId}, but this is member ${own.memberId}`;
  if (!equalBytes(found.diskId, own.diskId)) {
    return `the log belongs to disk ${hexOf(found.diskId)}, but this is disk ${hexOf(own.diskId)}`;
  }
  return null;
}

const segmentName = /^(\d{16})\.log$/;

/** The file name of a segment: its id with 16 digits, so that names sort by id. */
export function segmentFileName(id: number): string {
  return `${String(id).padStart(16, '0')}.log`;
}

/** The segment id in a file name; null for other files. */
export function segmentIdOf(fileName: string): number | null {
  const digits = segmentName.exec(fileName)?.[1];
  return digits === undefined ? null : Number(digits);
}
