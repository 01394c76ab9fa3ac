import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { incarnationsMax, type PeerDisk, peerDisksMax, type DiskClaims } from '@env-cli/replica';
import { type ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { isMissing, replaceFileAsync } from './durable-file.ts';
import { idBytes } from './directory-identity.ts';
import { seal, unseal } from './sealed-bytes.ts';

/** The recorded claims about the disks of other members. The file is optional. */
export const seenDisksFileName = 'seen-disks';
const kind = { magic: 'envcliSD', format: 1 };

/** Replaces the file without blocking the event loop. Rejects with the system error. */
export function writeSeenDisks(directory: string, disks: readonly PeerDisk[]): Promise<void> {
  return replaceFileAsync(join(directory, seenDisksFileName), encodeSeenDisks(disks));
}

/** The content of the file `seen-disks`. */
export function encodeSeenDisks(disks: readonly PeerDisk[]): Uint8Array {
  return seal(kind, (writer) => {
    writer.u8(disks.length);
    for (const { diskId, incarnations, earlier } of disks) {
      writeDiskClaims(writer.raw(diskId), earlier).u8(incarnations.length);
      for (const { startNonce, claimed } of incarnations) writeDiskClaims(writer.u32(startNonce), claimed);
    }
  });
}

/**
 * Reads the recorded claims. If the file is unreadable, `problem` says why and the list is empty. An older disk may then be
 * accepted, but no member is wrongly refused.
 */
export function readSeenDisks(directory: string): { readonly disks: readonly PeerDisk[]; readonly problem: string | null } {
  const path = join(directory, seenDisksFileName);
  try {
    return { disks: unseal(kind, readFileSync(path), readDisks), problem: null };
  } catch (error) {
    if (isMissing(error)) return { disks: [], problem: null };
    return { disks: [], problem: `${path}: it cannot be read (${(error as Error).message})` };
  }
}

function readDisks(reader: ByteReader): PeerDisk[] {
  return Array.from({ length: atMost(reader.u8(), peerDisksMax) }, () => {
    const diskId = reader.raw(idBytes).slice();
    const earlier = readDiskClaims(reader);
    const incarnations = Array.from({ length: atMost(reader.u8(), incarnationsMax) }, () => ({
      startNonce: reader.u32(),
      claimed: readDiskClaims(reader),
    }));
    return { diskId, incarnations, earlier };
  });
}

function atMost(count: number, limit: number): number {
  if (count > limit) throw new MalformedBytes(`it contains ${count} elements, but the maximum is ${limit}`);
  return count;
}

function writeDiskClaims(writer: ByteWriter, { term, votedFor, entryTerm, entryIndex }: DiskClaims): ByteWriter {
  return writer.u64(term).u32(votedFor).u64(entryTerm).u64(entryIndex);
}

function readDiskClaims(reader: ByteReader): DiskClaims {
  return { term: reader.u64(), votedFor: reader.u32(), entryTerm: reader.u64(), entryIndex: reader.u64() };
}
