import { ByteReader, ByteWriter, encodeUtf8, MalformedBytes } from '@env-cli/support';

import { decodeProgress, initialProgress, type StateProgress } from './state-progress.ts';
import { TableHashes } from './table-hashes.ts';
import type { ReadTables, Tables } from './tables.ts';

/**
 * The rows of `meta`:
 *
 * - `progress`: the applied position, clocks, counters and the hash chain (`state-progress.ts`)
 * - `hashes`: the additive hash of each other table
 * - `cluster`: cluster id, epoch, feature level and hash key; missing before `bootstrap`
 * - `level-hold`: whether the feature level stays until an operator raises it; from level 2 on, and missing until it is set
 * - `members`: ids, disks and addresses
 * - `membership`: Raft's configuration, encoded by the caller
 * - `limits`, `integrity`, `keyring`, `master-key`: encoded by the caller; `master-key` from level 3 on
 * - `regions`, `feeds`: the federation, encoded by the caller; from level 4 on, and missing without one
 * - `redactions`: encoded by the caller; from level 5 on, and missing until the first one
 *
 * `meta` has no additive hash. Instead, the hash chain includes the values in it that change with each entry (index, term,
 * revision, floor, both clocks, the size, the hash of `changes`), and each of the other rows whenever it is written.
 */
export const metaKeys = {
  progress: encodeUtf8('progress'),
  hashes: encodeUtf8('hashes'),
  cluster: encodeUtf8('cluster'),
  members: encodeUtf8('members'),
  membership: encodeUtf8('membership'),
  limits: encodeUtf8('limits'),
  integrity: encodeUtf8('integrity'),
  keyring: encodeUtf8('keyring'),
  levelHold: encodeUtf8('level-hold'),
  masterKey: encodeUtf8('master-key'),
  regions: encodeUtf8('regions'),
  feeds: encodeUtf8('feeds'),
  redactions: encodeUtf8('redactions'),
} as const;

/** Identifies a cluster, and the commands that it supports. */
export interface ClusterIdentity {
  /** 16 random bytes. */
  readonly clusterId: Uint8Array;
  /** 1 … 2^53 − 1. Begins at 1 and increases with each restore from a backup. */
  readonly epoch: number;
  /** The maximum level of accepted commands. */
  readonly featureLevel: number;
  /**
   * The key for the hashes of secrets (32 bytes) in a cluster without sealed values. With sealed values, the keyring contains
   * another, encrypted key. Must never appear in a log or a response.
   */
  readonly hashKey: Uint8Array;
}

/** A member in the replicated state. A member with the same id and another disk is refused. */
export interface MemberIdentity {
  /** 1 … 2^32 − 1, never reused. */
  readonly memberId: number;
  /** 16 random bytes, created with the data directory. */
  readonly diskId: Uint8Array;
  /** The peer address, as host:port. */
  readonly address: string;
}

const format = 1;
/** The formats of the row `members` without and with pending replacements. */
const membersFormat = 2;
const replacingFormat = 3;
/** The length of a cluster id and of a disk id. */
export const idBytes = 16;
/** The length of the key for the hashes of secrets. */
export const hashKeyBytes = 32;

export function readProgress(tables: ReadTables): StateProgress {
  const bytes = tables.get('meta', metaKeys.progress);
  return bytes === undefined ? initialProgress() : decodeProgress(bytes);
}

export function readHashes(tables: ReadTables): TableHashes {
  const bytes = tables.get('meta', metaKeys.hashes);
  return bytes === undefined ? new TableHashes() : decodeHashesRow(bytes);
}

/** Decodes the row `hashes`. */
export function decodeHashesRow(bytes: Uint8Array): TableHashes {
  const reader = new ByteReader(bytes);
  checkFormat(reader, 'hashes');
  return TableHashes.decode(reader);
}

/** Each transaction writes the hashes, so many of these rows share a buffer. */
const hashesWriter = new ByteWriter(4096);

/** Encodes the row `hashes`. */
export function encodeHashesRow(hashes: TableHashes): Uint8Array {
  hashes.encode(hashesWriter.u8(format));
  return hashesWriter.cut();
}

export function writeHashes(tables: Tables, hashes: TableHashes): void {
  tables.put('meta', metaKeys.hashes, encodeHashesRow(hashes));
}

/** The cluster's identity; null before `bootstrap` was applied. */
export function readClusterIdentity(tables: ReadTables): ClusterIdentity | null {
  const bytes = tables.get('meta', metaKeys.cluster);
  return bytes === undefined ? null : decodeClusterIdentity(bytes);
}

/** Decodes the row `cluster`. */
export function decodeClusterIdentity(bytes: Uint8Array): ClusterIdentity {
  const reader = new ByteReader(bytes);
  checkFormat(reader, 'cluster');
  const identity = {
    clusterId: reader.raw(idBytes),
    epoch: reader.u32OrU64(),
    featureLevel: reader.varint(),
    hashKey: reader.raw(hashKeyBytes),
  };
  reader.end();
  return identity;
}

export function encodeClusterIdentity(identity: ClusterIdentity): Uint8Array {
  return new ByteWriter(64)
    .u8(format)
    .raw(identity.clusterId)
    .u32OrU64(identity.epoch)
    .varint(identity.featureLevel)
    .raw(identity.hashKey)
    .take();
}

/** All known members, including non-voters, sorted by id; empty before `bootstrap`. */
export function readMembers(tables: ReadTables): MemberIdentity[] {
  return readRoster(tables).members;
}

/** The members, and the highest id ever used. Ids are not reused, because a lost disk has lost its votes. */
export interface Roster {
  readonly members: MemberIdentity[];
  /** 0 before `bootstrap`. */
  readonly memberIdLast: number;
  /** Pending replacements: new member → old member. Both are members, and each occurs once. */
  readonly replacements: ReadonlyMap<number, number>;
}

export function readRoster(tables: ReadTables): Roster {
  const bytes = tables.get('meta', metaKeys.members);
  return bytes === undefined ? { members: [], memberIdLast: 0, replacements: new Map() } : decodeRoster(bytes);
}

/**
 * Decodes the row `members`. Format 1 does not contain the highest id that was ever used. Members could not be removed at that
 * time, so it is the highest id in the list.
 */
export function decodeRoster(bytes: Uint8Array): Roster {
  const reader = new ByteReader(bytes);
  const found = reader.u8();
  if (found < 1 || found > replacingFormat) throw new MalformedBytes('an unknown format of the row members in meta');
  const last = found === 1 ? 0 : reader.u32();
  const members = decodeMembers(reader);
  const replacements = new Map<number, number>();
  if (found === replacingFormat) for (let left = reader.varint(); left > 0; left--) replacements.set(reader.u32(), reader.u32());
  reader.end();
  return { members, memberIdLast: Math.max(last, ...members.map(({ memberId }) => memberId)), replacements };
}

export function encodeMembers(writer: ByteWriter, members: readonly MemberIdentity[]): void {
  writer.varint(members.length);
  for (const { memberId, diskId, address } of [...members].toSorted((a, b) => a.memberId - b.memberId)) {
    writer.u32(memberId).raw(diskId).text(address);
  }
}

export function decodeMembers(reader: ByteReader): MemberIdentity[] {
  const members: MemberIdentity[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    members.push({ memberId: reader.u32(), diskId: reader.raw(idBytes), address: reader.text() });
  }
  return members;
}

/**
 * Encodes the row `members`: format, the highest id ever used, the members. Format 3 adds the pending replacements in
 * ascending order. It is written only if there are any, which cannot happen at feature level 1.
 */
export function encodeRoster(roster: { readonly [Key in keyof Roster]: Readonly<Roster[Key]> }): Uint8Array {
  const { members, memberIdLast, replacements } = roster;
  const writer = new ByteWriter(256).u8(replacements.size === 0 ? membersFormat : replacingFormat).u32(memberIdLast);
  encodeMembers(writer, members);
  if (replacements.size === 0) return writer.take();
  writer.varint(replacements.size);
  for (const [comes, goes] of [...replacements].toSorted(([a], [b]) => a - b)) writer.u32(comes).u32(goes);
  return writer.take();
}

/** Raft's configuration from the last applied configuration entry; null before the first. */
export function readMembership(tables: ReadTables): Uint8Array | null {
  return tables.get('meta', metaKeys.membership) ?? null;
}

/** Whether the feature level stays unchanged until an operator raises it. */
export function readLevelHold(tables: ReadTables): boolean {
  const bytes = tables.get('meta', metaKeys.levelHold);
  if (bytes === undefined) return false;
  const reader = new ByteReader(bytes);
  checkFormat(reader, 'level-hold');
  const held = reader.u8() === 1;
  reader.end();
  return held;
}

/** Encodes the row `level-hold`. */
export function encodeLevelHold(held: boolean): Uint8Array {
  return new ByteWriter(8)
    .u8(format)
    .u8(held ? 1 : 0)
    .take();
}

function checkFormat(reader: ByteReader, row: string): void {
  if (reader.u8() !== format) throw new MalformedBytes(`an unknown format of the row ${row} in meta`);
}
