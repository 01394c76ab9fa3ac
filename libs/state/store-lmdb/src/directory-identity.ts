import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, MalformedBytes } from '@env-cli/support';

import { isMissing, replaceFile } from './durable-file.ts';
import { DataDirectoryRefused } from './data-directory-refused.ts';
import { OtherFormat, seal, unseal } from './sealed-bytes.ts';

/** The owner of a data directory. */
export interface DirectoryIdentity {
  /** 16 bytes that identify a new cluster until it has a cluster id. */
  readonly bootstrapId: Uint8Array;
  /**
   * The 16 random bytes from the cluster's first entry. Null until log and state exist and begin with that entry. If a directory
   * has a cluster id but no log, votes were lost.
   */
  readonly clusterId: Uint8Array | null;
  /** 1 … 2^32 − 1. */
  readonly memberId: number;
  /** 16 random bytes. A member that lost its disk returns with another disk id. */
  readonly diskId: Uint8Array;
}

/** The identity of a bootstrapped directory. */
export type BootstrappedIdentity = DirectoryIdentity & { readonly clusterId: Uint8Array };

export const idBytes = 16;
export const identityFileName = 'identity';
const kind = { magic: 'envcliID', format: 2 };

/** Replaces the identity atomically and durably. */
export function writeIdentity(directory: string, identity: DirectoryIdentity): void {
  replaceFile(join(directory, identityFileName), encodeIdentity(identity));
}

/** The content of the file `identity`. */
export function encodeIdentity({ bootstrapId, clusterId, memberId, diskId }: DirectoryIdentity): Uint8Array {
  for (const id of [bootstrapId, diskId, clusterId ?? bootstrapId]) assert(id.length === idBytes, 'ids have 16 bytes');
  return seal(kind, (writer) => {
    writer.u32(memberId).raw(diskId).raw(bootstrapId);
    if (clusterId === null) writer.u8(0);
    else writer.u8(1).raw(clusterId);
  });
}

/** Reads the identity of a directory; null if there is none. Refuses a damaged file and other formats. */
export function readIdentity(directory: string): DirectoryIdentity | null {
  const path = join(directory, identityFileName);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
  try {
    return unseal(kind, bytes, (reader) => {
      const memberId = reader.u32();
      const diskId = reader.raw(idBytes).slice();
      const bootstrapId = reader.raw(idBytes).slice();
      const hasClusterId = reader.u8();
      if (hasClusterId > 1) throw new MalformedBytes('an invalid mark for the cluster id');
      return { memberId, diskId, bootstrapId, clusterId: hasClusterId === 1 ? reader.raw(idBytes).slice() : null };
    });
  } catch (error) {
    if (error instanceof OtherFormat) throw otherFormat(path, error);
    if (!(error instanceof MalformedBytes)) throw error;
    throw new DataDirectoryRefused(
      'identity-damaged',
      path,
      `it cannot be read (${error.message})`,
      'Restore the file from a copy of this directory, or replace the member.',
      error,
    );
  }
}

function otherFormat(path: string, error: OtherFormat): DataDirectoryRefused {
  const earlier = error.format < kind.format;
  const what = `it was written by ${earlier ? 'an earlier' : 'a later'} build (format ${error.format}, but this build reads format ${kind.format})`;
  const next = earlier
    ? 'Use the build that wrote it. If the data of the cluster is not needed, stop all members, remove their data directories and bootstrap the cluster again.'
    : 'Start the member with that build, or a later one.';
  return new DataDirectoryRefused('identity-format', path, what, next, error);
}
