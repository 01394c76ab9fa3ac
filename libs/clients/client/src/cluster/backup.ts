import { createHash } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import {
  type BackupStart,
  Cluster as Service,
  ClusterBackupRequestSchema,
  type ClusterBackupResponse,
  type StoredBackup as WireStoredBackup,
} from '@env-cli/wire';

import type { Bounds } from '../calls/bounds.ts';
import { type Calls, wireReadOptions } from '../calls/calls.ts';
import { EnvCliError } from '../errors/error.ts';
import { remedyOf } from '../errors/grpc-errors.ts';
import { type Header, headerOf } from '../calls/header.ts';
import type { Members } from '../connection/members.ts';
import type { ReadOptions } from '../calls/options.ts';
import { numberOf } from '../encoding/numbers.ts';

/**
 * A backup that a member sends. Iterate over it once to read its bytes, at your own speed. The iteration ends without an error
 * only if all bytes arrived and the checksum is correct. Discard the bytes after an error.
 */
export interface Backup extends AsyncIterable<Uint8Array> {
  readonly header: Header;
  /** In hexadecimal digits. */
  readonly clusterId: string;
  readonly epoch: number;
  /** The revision of the backup. */
  readonly revision: number;
  readonly sizeBytes: number;
}

/** The result of `storeBackup` at one destination, which is a directory of the leader or the URL of an object store. */
export type StoredBackup =
  | {
      readonly outcome: 'stored';
      readonly destination: string;
      /** The path or the URL of the backup. */
      readonly location: string;
      readonly revision: number;
      readonly sizeBytes: number;
    }
  | { readonly outcome: 'failed'; readonly destination: string; readonly problem: string };

export function storedBackupOf({ destination, problem, location, revision, sizeBytes }: WireStoredBackup): StoredBackup {
  return problem === ''
    ? { outcome: 'stored', destination, location, revision: numberOf(revision), sizeBytes: numberOf(sizeBytes) }
    : { outcome: 'failed', destination, problem };
}

/** Maximum number of attempts to start a backup. */
const attemptsMax = 5;

type Messages = AsyncGenerator<ClusterBackupResponse, void, void>;

/** Starts a backup on any member. */
export async function beginBackup(calls: Calls, members: Members, options: ReadOptions, bounds: Bounds): Promise<Backup> {
  let acceptsCompression = true;
  for (let attempts = 1; ; attempts++) {
    const channel = await members.channel(bounds);
    const read = calls.readAttempt(options);
    const request = create(ClusterBackupRequestSchema, { options: wireReadOptions(read.options), acceptsCompression });
    const messages = channel.serverStream(Service.method.backup, request, bounds);
    try {
      const first = await messages.next();
      const { header, part } = first.done === true ? { header: undefined, part: undefined } : first.value;
      if (part?.case !== 'start') throw damaged('the first message does not describe the backup');
      if (header !== undefined) calls.onHeader(header, read.began);
      return backupOf(headerOf(header), part.value, messages);
    } catch (error) {
      // The backup before an upgrade must work with every release, and the first ones refuse the field.
      if (acceptsCompression && error instanceof EnvCliError && error.reason === 'UNKNOWN_FIELD') {
        acceptsCompression = false;
        continue;
      }
      const remedy = error instanceof EnvCliError ? remedyOf(error) : 'never';
      if (attempts >= attemptsMax || (remedy !== 'elsewhere' && remedy !== 'same-session')) throw error;
      members.failed(channel);
    }
  }
}

function backupOf(header: Header, start: BackupStart, messages: Messages): Backup {
  const sizeBytes = numberOf(start.sizeBytes);
  return {
    header,
    clusterId: start.clusterId,
    epoch: numberOf(start.epoch),
    revision: numberOf(start.revision),
    sizeBytes,
    [Symbol.asyncIterator]: () => bytesOf(messages, sizeBytes),
  };
}

async function* bytesOf(messages: Messages, sizeBytes: number): AsyncGenerator<Uint8Array, void, void> {
  const digest = createHash('sha256');
  let bytes = 0;
  for await (const { part } of messages) {
    if (part.case === 'chunk') {
      digest.update(part.value);
      bytes += part.value.length;
      yield part.value;
    } else if (part.case === 'end') {
      if (bytes !== sizeBytes) throw damaged(`${bytes} of ${sizeBytes} bytes arrived`);
      if (digest.digest().compare(part.value.sha256) !== 0) throw damaged('the checksum is wrong');
      return;
    }
  }
  throw damaged(`it ended after ${bytes} of ${sizeBytes} bytes`);
}

function damaged(what: string): EnvCliError {
  return new EnvCliError({
    reason: 'OTHER',
    code: 'DATA_LOSS',
    message: `the received backup is damaged: ${what}`,
    next: 'Start a new backup.',
  });
}
