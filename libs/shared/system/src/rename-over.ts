import { renameSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';

/** Two seconds in total: enough for a virus scanner, or for a program that reads its configuration. */
const retriesMax = 40;
const pauseMs = 50;

/** Renames a file, and replaces the destination. Windows refuses that while another program has one of them open, so it retries there. */
export async function renameOver(from: string, to: string): Promise<void> {
  for (let retries = 0; ; retries++) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!mayRetry(error, retries)) throw error;
      await setTimeout(pauseMs);
    }
  }
}

/** {@link renameOver} on the calling thread. */
export function renameOverSync(from: string, to: string): void {
  for (let retries = 0; ; retries++) {
    try {
      return renameSync(from, to);
    } catch (error) {
      if (!mayRetry(error, retries)) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
}

function mayRetry(error: unknown, retries: number): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return process.platform === 'win32' && retries < retriesMax && ['EPERM', 'EACCES', 'EBUSY'].includes(code);
}
