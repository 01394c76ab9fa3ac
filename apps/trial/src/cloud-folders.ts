import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { isOtherProcess } from '@env-cli/system';

import { cloudsDirectory, cloudsMark } from './settings.ts';
import { isControlOpen } from './trial-control.ts';
import { NoTrial } from './trial-plan.ts';

/** The name of a trial's folder contains the id of its process. */
const folderName = /^run-(\d+)-\w{6}$/;

/**
 * Creates the folder of a trial with clouds, and removes those of killed trials. Their members can still be stopping, so no folder is
 * used twice. Throws {@link NoTrial} if another trial runs there, or if the directory cannot be used.
 */
export async function newCloudFolder(dataDir: string): Promise<string> {
  const directory = cloudsDirectory(dataDir);
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      const pid = folderName.exec(entry.name)?.[1];
      const folder = join(directory, entry.name);
      if (pid === undefined || !entry.isDirectory() || !existsSync(cloudsMark(folder))) continue;
      if (!isOtherProcess(Number(pid))) rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
      // Another program can have received the id of a killed trial.
      else if (await isControlOpen(directory))
        throw new NoTrial(
          `a trial with clouds already runs in ${dataDir} (process ${pid}). Stop it, or choose another --data-dir and other ports`,
        );
    }
    const folder = mkdtempSync(join(directory, `run-${process.pid}-`));
    writeFileSync(cloudsMark(folder), 'The next trial with --clouds deletes this folder.\n');
    return folder;
  } catch (error) {
    if (error instanceof NoTrial) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw new NoTrial(`${directory} cannot be used (${code}). Choose another directory with --data-dir`);
  }
}
