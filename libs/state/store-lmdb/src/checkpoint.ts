import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readPositionBytes, type StorePosition, writePosition } from '@env-cli/snapshot-file';
import { type ByteReader, equalBytes, MalformedBytes } from '@env-cli/support';

import { isMissing, replaceFileAsync } from './durable-file.ts';
import { type BootstrappedIdentity, idBytes } from './directory-identity.ts';
import { type MetaPages, parseMetaPages } from './meta-pages.ts';
import { DataDirectoryRefused, repairByReplacement, repairBySnapshot } from './data-directory-refused.ts';
import { seal, unseal } from './sealed-bytes.ts';

/** A position of the state that survives a crash: all its pages are on disk, and these meta pages refer to them. */
export interface Checkpoint {
  readonly position: StorePosition;
  readonly metaPages: MetaPages;
  /** The length of LMDB's file when the meta pages were copied. A shorter file has lost pages. */
  readonly dataBytes: number;
}

/** The cluster and member that own the state. */
export type StateOwner = Pick<BootstrappedIdentity, 'clusterId' | 'memberId'>;

export const checkpointFileName = 'CHECKPOINT';
const kind = { magic: 'envcliCP', format: 1 };

/** Replaces the checkpoint that the next start uses. The caller has already synced the pages to which it refers. */
export async function writeCheckpoint(stateDirectory: string, owner: StateOwner, checkpoint: Checkpoint): Promise<void> {
  const bytes = seal(kind, (writer) => {
    writePosition(writer.raw(owner.clusterId).u32(owner.memberId), checkpoint.position);
    writer.u64(checkpoint.dataBytes).bytes(checkpoint.metaPages.bytes);
  });
  await replaceFileAsync(join(stateDirectory, checkpointFileName), bytes);
}

/** Reads the checkpoint of a state. Refuses a checkpoint that is missing, damaged or owned by another member. */
export function readCheckpoint(stateDirectory: string, owner: StateOwner): Checkpoint {
  const path = join(stateDirectory, checkpointFileName);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new DataDirectoryRefused('checkpoint-missing', path, 'the checkpoint of the state is missing', repairBySnapshot, error);
  }
  const decoded = decodeChecked(path, bytes);
  if (!equalBytes(decoded.clusterId, owner.clusterId)) {
    throw new DataDirectoryRefused('other-cluster', path, 'the state belongs to another cluster', repairByReplacement);
  }
  if (decoded.memberId !== owner.memberId) {
    const what = `the state belongs to member ${decoded.memberId}, but this is member ${owner.memberId}`;
    throw new DataDirectoryRefused('other-member', path, what, repairByReplacement);
  }
  return decoded.checkpoint;
}

interface Decoded {
  readonly clusterId: Uint8Array;
  readonly memberId: number;
  readonly checkpoint: Checkpoint;
}

function decodeChecked(path: string, bytes: Uint8Array): Decoded {
  try {
    return unseal(kind, bytes, decode);
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error;
    throw new DataDirectoryRefused('checkpoint-damaged', path, `it cannot be read (${error.message})`, repairBySnapshot, error);
  }
}

function decode(reader: ByteReader): Decoded {
  const clusterId = reader.raw(idBytes).slice();
  const memberId = reader.u32();
  const position = readPositionBytes(reader);
  const dataBytes = reader.u64();
  const metaPages = parseMetaPages(reader.bytes().slice());
  if (metaPages === null) throw new MalformedBytes('its meta pages have an unknown layout');
  return { clusterId, memberId, checkpoint: { position, metaPages, dataBytes } };
}
