import { dirname } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';

import { readClusterIdentity } from '@env-cli/keyspace';
import { checkBackup } from '@env-cli/snapshot-file';
import { spool, StoreReader, syncFile } from '@env-cli/store-lmdb';
import { assert } from '@env-cli/support';

import type { BackupResult } from '../member.ts';
import { hasReachedFloor } from '../reached-floor.ts';
import { storePositionOf } from '../snapshots/store-position.ts';
import { confirmFreeze } from '../threads/worker-freeze.ts';
import type { BackupCommand, BackupJob } from './backup-copy.ts';
import { freeBytesOf, spaceMarginBytes } from './disk-space.ts';
import { refusePlainSecrets } from './plain-secrets.ts';
import { guardStateSpace } from './state-space-guard.ts';

/** Cancels the current step. */
let cancel = (): void => undefined;

/** Writes the newest state to a backup file. It runs on its own thread, so reads and writes of the member do not wait for it. */
async function copy({ statePath, path, mapBytes, mark, acceptsCompression }: BackupJob): Promise<BackupResult> {
  const reader = new StoreReader(statePath, mapBytes === null ? {} : { mapBytes });
  try {
    const pin = reader.pin();
    cancel = () => pin.release();
    const position = storePositionOf(pin.tables);
    const identity = readClusterIdentity(pin.tables);
    if (identity === null) throw new Error('the cluster is not bootstrapped yet');
    const { clusterId, epoch } = identity;
    const isCompressed = acceptsCompression && hasReachedFloor(pin.tables);
    // A snapshot from the leader can replace the directory of the state, so check its parent.
    const state = { freeBytes: () => freeBytesOf(dirname(statePath)), release: cancel };
    const { bytes } = await guardStateSpace(state, () =>
      spool(path, pin.tables, { clusterId, position, backup: mark, isCompressed }, spaceMarginBytes),
    );
    // The state file grows while the pin is held, so release it before the remaining work.
    pin.release();
    const { revision, appliedIndex } = position;
    return { epoch, revision, appliedIndex, bytes };
  } finally {
    await reader.close();
    // The state is closed, so the thread can be terminated at any time.
    cancel = () => parentPort!.postMessage({ problem: 'the backup was cancelled' });
  }
}

assert(parentPort !== null, 'a thread program runs in a worker');
const job = workerData as BackupJob;
// The thread never exits by itself, because the exit of the process could then wait for a freeze in vain.
parentPort.on('message', (command: BackupCommand) => (command.kind === 'freeze' ? confirmFreeze(command.frozen) : cancel()));
try {
  const copied = await copy(job);
  if (job.checked) {
    await syncFile(job.path);
    await checkBackup(job.path);
  }
  if (job.requiresEncryption === true) await refusePlainSecrets(job.path);
  parentPort.postMessage({ copied });
} catch (error) {
  parentPort.postMessage({ problem: error instanceof Error ? error.message : String(error) });
}
