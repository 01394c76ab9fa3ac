import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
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
  const holder = randomUUID();
  while (!tryLock(path, holder)) {
    if (performance.now() > untilMs)
      throw refusedError(`another env-cli process has held ${path} for ${waitMsMax / 1_000} seconds. Stop it, and try again`);
    await sleep(pollMs);
  }
  const timer = setInterval(() => touch(path), touchMs);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    if (holderOf(path) === holder) rmSync(path, { force: true });
  }
}

function tryLock(path: string, holder: string): boolean {
  try {
    makeHomeFolder(dirname(path));
    if (isAbandoned(path)) removeAbandoned(path);
    return create(path, holder);
  } catch (error) {
    throw refusedError(`cannot write ${path}: ${(error as Error).message}`);
  }
}

/** One process at a time checks and removes the file. Otherwise, a second one could remove the new lock of the first. */
function removeAbandoned(path: string): void {
  const guard = `${path}.takeover`;
  if (isAbandoned(guard)) rmSync(guard, { force: true });
  if (!create(guard, '')) return;
  if (isAbandoned(path)) rmSync(path, { force: true });
  rmSync(guard, { force: true });
}

function isAbandoned(path: string): boolean {
  const held = statSync(path, { throwIfNoEntry: false });
  // The time is in the future if the clock was set back.
  return held !== undefined && Math.abs(Date.now() - held.mtimeMs) > abandonedMs;
}

/** False if the file exists. */
function create(path: string, content: string): boolean {
  try {
    writeFileSync(path, content, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

function holderOf(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
}

function touch(path: string): void {
  try {
    utimesSync(path, new Date(), new Date());
  } catch {
    // Another process has removed the lock as abandoned.
  }
}
