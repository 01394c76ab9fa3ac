import { rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { makeHomeFolder } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';

const pollMs = 50;
/** The holder of a lock sets the time of its file this often. */
const touchMs = 1_000;
/** A lock with an older time belongs to a process that was killed or suspended. */
const abandonedMs = 10_000;
const waitMsMax = 60_000;

/**
 * Runs `work` while this process holds the lock file `path`. A suspended holder can lose its lock, so `work` must check its assumptions
 * again after each wait.
 */
export async function withFileLock<T>(path: string, work: () => T | Promise<T>): Promise<T> {
  const untilMs = performance.now() + waitMsMax;
  while (!tryLock(path)) {
    if (performance.now() > untilMs)
      throw refusedError(`another env-cli process has held ${path} for ${waitMsMax / 1_000} seconds. Stop it, and try again`);
    await sleep(pollMs);
  }
  const timer = setInterval(() => touch(path), touchMs);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    rmSync(path, { force: true });
  }
}

function tryLock(path: string): boolean {
  try {
    makeHomeFolder(dirname(path));
    const held = statSync(path, { throwIfNoEntry: false });
    // The time is in the future if the clock was set back.
    if (held !== undefined && Math.abs(Date.now() - held.mtimeMs) > abandonedMs) rmSync(path, { force: true });
    writeFileSync(path, '', { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    const { code, syscall, message } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' && syscall === 'open') return false;
    throw refusedError(`cannot write ${path}: ${message}`);
  }
}

function touch(path: string): void {
  try {
    utimesSync(path, new Date(), new Date());
  } catch {
    // Another process has removed the lock as abandoned.
  }
}
