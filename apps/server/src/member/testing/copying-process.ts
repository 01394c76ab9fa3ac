import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { BackupCopy, type BackupJob } from '../backup/backup-copy.ts';

/** Starts a backup, and exits while its thread opens the state. The arguments are the job as JSON and the exit code. */
const job = JSON.parse(process.argv[2]!) as BackupJob;
const lockFile = join(job.statePath, 'lock.mdb');

rmSync(lockFile, { force: true });
void new BackupCopy(job).copied();
// The native code of LMDB creates this file. An event would arrive after that code has returned.
const endMs = performance.now() + 60_000;
while (!existsSync(lockFile)) if (performance.now() > endMs) throw new Error('the backup has not opened the state');
process.exit(Number(process.argv[3]));
