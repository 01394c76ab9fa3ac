import { createHash, randomBytes, randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import {
  anyLevel,
  type CommandBody,
  decodeCommand,
  decodeEntryData,
  defaultLimits,
  encodeCommand,
  encodeEntryData,
} from '@env-cli/environments';
import { type MemberIdentity, toRevision } from '@env-cli/keyspace';
import type { BootstrapStore, FirstEntry } from '@env-cli/replica';
import { replaceFile } from '@env-cli/store-lmdb';
import { assert, ByteWriter, MalformedBytes } from '@env-cli/support';

import { MemberRefused } from '../member-refused.ts';
import type { RestoredMark } from './restored-mark.ts';

/** The file with the data of the first entry, as the coordinator composed it. */
export const firstEntryFile = 'founding';
/** The file with the disk id of the coordinator that this member follows. */
const coordinatorFile = 'founder';

const idBytes = 16;

/**
 * The second command in the first entry of a drill. It changes nothing at any feature level. Each member has that entry before it
 * starts, and versions without drills refuse a first entry with two commands.
 */
const drillMark: CommandBody = { kind: 'compact', revision: toRevision(0) };

interface DecodedFirstEntry extends FirstEntry {
  readonly isDrill: boolean;
  /** The level with which the cluster began. 0 after a restore, because only the state shows it. */
  readonly featureLevel: number;
}

/**
 * Identifies the members of a new cluster to one another until the cluster has an id.
 *
 * The same member list and token give the same id. Members of clusters that are bootstrapped separately therefore refuse one
 * another from the first hello.
 */
export function bootstrapIdOf(
  token: string,
  members: readonly { readonly memberId: number; readonly address: string }[],
): Uint8Array {
  const writer = new ByteWriter().text('env-cli cluster').text(token).varint(members.length);
  for (const { memberId, address } of members.toSorted((a, b) => a.memberId - b.memberId)) writer.u32(memberId).text(address);
  return new Uint8Array(createHash('sha256').update(writer.take()).digest().subarray(0, idBytes));
}

/** Composes the data of the first entry: one `bootstrap` command. `featureLevel` is the level of the cluster. */
export function composeBootstrapEntry(
  coordinator: { readonly memberId: number; readonly startNonce: number; readonly wallMs: number },
  members: readonly MemberIdentity[],
  featureLevel: number,
  clusterId: Uint8Array = new Uint8Array(randomBytes(idBytes)),
): Uint8Array {
  return encodeFirstEntry(coordinator, {
    kind: 'bootstrap',
    clusterId,
    members,
    hashKey: new Uint8Array(randomBytes(32)),
    featureLevel,
    limits: defaultLimits,
  });
}

function encodeFirstEntry(
  coordinator: { readonly memberId: number; readonly startNonce: number; readonly wallMs: number },
  ...bodies: readonly CommandBody[]
): Uint8Array {
  const commands = bodies.map((body) =>
    encodeCommand({
      level: anyLevel,
      group: 1,
      namespace: 'default',
      principal: `member ${coordinator.memberId}`,
      authorisationRevision: 0,
      // Counter 0 belongs to no pending proposal.
      requestId: { member: coordinator.memberId, startNonce: coordinator.startNonce, counter: 0 },
      session: null,
      reason: new Uint8Array(),
      body,
    }),
  );
  return encodeEntryData({ stampMs: coordinator.wallMs, deltaMs: 0, commands });
}

/** Epochs per millisecond. With 2^53 as the limit, they last until the year 2109. */
const epochsPerMs = 2 ** 11;
/** Size of the random part of an epoch, which covers 1,024 milliseconds. */
export const epochRandomRange = 2 ** 21;

/**
 * Returns the epoch of a restored cluster: the current millisecond or the epoch of the backup, whichever is higher, plus a random
 * part. `randomPart` is between 0 and {@link epochRandomRange} − 1.
 *
 * Two restores of one backup get different epochs, even if they happen at the same moment or if the clocks lag behind the epoch
 * of the backup. Two restores within the same second collide with a probability of one in two million. Of two restores that are
 * more than 1.1 seconds apart, the later one has the higher epoch.
 */
export function epochOfRestore(backupEpoch: number, wallMs: number, randomPart: number): number {
  const epoch = Math.max(Math.floor(wallMs) * epochsPerMs, backupEpoch) + 1 + randomPart;
  assert(Number.isSafeInteger(epoch), 'an epoch is at most 2^53 - 1');
  return epoch;
}

/** The earliest time at which the restore with an epoch can have happened, in milliseconds since 1970. */
export function restoreMsOf(epoch: number): number {
  return Math.floor((epoch - epochRandomRange) / epochsPerMs);
}

/** Composes the data of the first entry of a cluster that is restored from a backup. */
export function composeRestoreEntry(
  { clusterId, epoch, backupDigest, isDrill }: RestoredMark,
  coordinator: { readonly memberId: number; readonly startNonce: number; readonly wallMs: number },
  members: readonly MemberIdentity[],
): Uint8Array {
  const raised = epochOfRestore(epoch, coordinator.wallMs, randomInt(epochRandomRange));
  const restore: CommandBody = { kind: 'restore', clusterId, epoch: raised, members, backupDigest };
  return encodeFirstEntry(coordinator, restore, ...(isDrill ? [drillMark] : []));
}

/** Decodes the data of a first entry. Throws {@link MalformedBytes} if it is invalid. */
export function readFirstEntry(bytes: Uint8Array): DecodedFirstEntry {
  const { commands } = decodeEntryData(bytes);
  const [body, second] = commands.map((command) => decodeCommand(command).body);
  const isDrill = body?.kind === 'restore' && second?.kind === drillMark.kind;
  if (body === undefined || commands.length > (isDrill ? 2 : 1))
    throw new MalformedBytes(`a first entry with ${commands.length} commands`);
  if (body.kind === 'restore')
    return { clusterId: body.clusterId, epoch: body.epoch, members: body.members, isDrill, featureLevel: 0 };
  if (body.kind !== 'bootstrap') throw new MalformedBytes(`a first entry with a command of kind ${body.kind}`);
  return { clusterId: body.clusterId, epoch: 1, members: body.members, isDrill, featureLevel: body.featureLevel };
}

/** Decodes the first entry from the data directory. Throws {@link MemberRefused} if it is invalid. */
export function readStoredFirstEntry(dataDir: string, bytes: Uint8Array): DecodedFirstEntry {
  try {
    return readFirstEntry(bytes);
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error;
    const next =
      "Copy the file 'founding' from the data directory of another member of this cluster. It is the same on all members.";
    throw new MemberRefused('first-entry-damaged', `${dataDir}: the file 'founding' cannot be read (${error.message}). ${next}`);
  }
}

/** The bootstrap files in a data directory. */
export class BootstrapFiles implements BootstrapStore {
  readonly #directory: string;
  readonly followedDiskId: Uint8Array | null;
  /** The data of the first entry at the start of the process; null if there was none. */
  readonly firstEntry: Uint8Array | null;

  constructor(directory: string) {
    this.#directory = directory;
    this.followedDiskId = readIfExists(join(directory, coordinatorFile));
    this.firstEntry = readIfExists(join(directory, firstEntryFile));
  }

  followDisk(coordinatorDiskId: Uint8Array): void {
    replaceFile(join(this.#directory, coordinatorFile), coordinatorDiskId);
  }

  saveFirstEntry(firstEntry: Uint8Array): void {
    replaceFile(join(this.#directory, firstEntryFile), firstEntry);
  }
}

function readIfExists(path: string): Uint8Array | null {
  try {
    return new Uint8Array(readFileSync(path));
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'ENOENT') return null;
    throw error;
  }
}
