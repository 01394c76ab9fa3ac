import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { idBytes } from '@env-cli/keyspace';
import { DataDirectoryRefused, restoredFileName, seal, unseal } from '@env-cli/store-lmdb';
import { ByteWriter, MalformedBytes } from '@env-cli/support';

/** Data about the backup that a restored member keeps until its cluster is bootstrapped. */
export interface RestoredMark {
  /** The cluster id in the backup. */
  readonly clusterId: Uint8Array;
  /** The epoch in the backup. The restored cluster gets a higher one. */
  readonly epoch: number;
  /** SHA-256 of the backup file. */
  readonly backupDigest: Uint8Array;
  /** The members of the restored cluster. The list is the same on all of them. */
  readonly members: readonly { readonly memberId: number; readonly address: string }[];
  readonly isDrill: boolean;
}

const kind = { magic: 'envcliRS', format: 1 };
const digestBytes = 32;

export function encodeRestoredMark({ clusterId, epoch, backupDigest, members, isDrill }: RestoredMark): Uint8Array {
  return seal(kind, (writer) => {
    writer.raw(clusterId).u32OrU64(epoch).raw(backupDigest).varint(members.length);
    for (const { memberId, address } of members) writer.u32(memberId).text(address);
    // Versions without drills refuse the file because of this byte.
    if (isDrill) writer.u8(1);
  });
}

/** Reads the mark from a data directory. Returns null if the directory was not restored from a backup. */
export function readRestoredMark(directory: string): RestoredMark | null {
  const path = join(directory, restoredFileName);
  try {
    return unseal(kind, readFileSync(path), (reader) => ({
      clusterId: reader.raw(idBytes).slice(),
      epoch: reader.u32OrU64(),
      backupDigest: reader.raw(digestBytes).slice(),
      members: Array.from({ length: reader.varint() }, () => ({ memberId: reader.u32(), address: reader.text() })),
      isDrill: reader.remaining > 0 && reader.u8() === 1,
    }));
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'ENOENT') return null;
    if (!(error instanceof MalformedBytes)) throw error;
    const what = `the restored backup cannot be identified (${error.message})`;
    throw new DataDirectoryRefused(
      'directory-incomplete',
      path,
      what,
      'Remove the directory, and restore the backup into it again.',
    );
  }
}

/**
 * Identifies restored members to one another until their cluster is bootstrapped. Only members with the same backup and the same
 * member list get the same id.
 *
 * The cluster id is not sufficient, because members of the cluster from before the restore may still run.
 */
export function restoreBootstrapIdOf({ backupDigest, members }: Pick<RestoredMark, 'backupDigest' | 'members'>): Uint8Array {
  const writer = new ByteWriter().text('env-cli restore').raw(backupDigest).varint(members.length);
  for (const { memberId, address } of members.toSorted((a, b) => a.memberId - b.memberId)) writer.u32(memberId).text(address);
  return new Uint8Array(createHash('sha256').update(writer.take()).digest().subarray(0, idBytes));
}
