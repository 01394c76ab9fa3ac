import { closeSync, fsyncSync, fstatSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ReadPosition, StorePosition } from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';
import { syncDirectory } from '@env-cli/system';

import { readCheckpoint, type StateOwner, writeCheckpoint } from './checkpoint.ts';
import { isMissing, replaceFile, temporaryPrefix } from './durable-file.ts';
import { dataFileName, LmdbEnvironment, lockFileName, mapBytesDefault } from './lmdb-environment.ts';
import { isDiskError, StoreFailed } from './store-failed.ts';
import { WriteTables } from './lmdb-tables.ts';
import { metaHeaderBytes, type MetaPages, pageBytesOf, parseMetaPages } from './meta-pages.ts';
import { DataDirectoryRefused, repairBySnapshot } from './data-directory-refused.ts';
import { Store, type StoreOptions } from './store.ts';

/** Names the valid state directory. Replaced atomically, so that it always names either the old or the new state. */
const currentFileName = 'CURRENT';
const stateName = /^state-(\d{6,12})$/;

/**
 * Opens the state in a data directory, or creates an empty one. Removes all other states, so that no reader can use an outdated
 * one.
 *
 * The caller must hold the lock of the directory. See {@link Store.open}. Throws {@link DataDirectoryRefused}, or {@link
 * StoreFailed} if the disk fails.
 */
export async function openState(dataDirectory: string, options: StoreOptions): Promise<Store> {
  try {
    const path = currentState(dataDirectory) ?? (await makeEmptyState(dataDirectory, options));
    removeLeftovers(dataDirectory, path);
    return await Store.open(path, options);
  } catch (error) {
    throw isDiskError(error) ? new StoreFailed('Opening the state', dataDirectory, error) : error;
  }
}

/** Reads the position of the valid state from its checkpoint without opening the state; null if it cannot be determined. */
export function checkpointedPosition(dataDirectory: string, owner: StateOwner): StorePosition | null {
  try {
    const path = currentState(dataDirectory);
    return path === null ? null : readCheckpoint(path, owner).position;
  } catch (error) {
    if (error instanceof DataDirectoryRefused) return null;
    throw error;
  }
}

/** The path of the valid state; null if there is none yet. */
function currentState(dataDirectory: string): string | null {
  const pointer = join(dataDirectory, currentFileName);
  let name: string;
  try {
    name = readFileSync(pointer, 'utf8').trim();
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
  const names = statesIn(dataDirectory);
  if (names.includes(name)) return join(dataDirectory, name);
  const next = names.length === 0 ? repairBySnapshot : `If one of ${names.join(', ')} is intact, write its name into this file.`;
  throw new DataDirectoryRefused('current-missing', pointer, 'it names a state that does not exist', next);
}

/** Writes rows into the state that {@link buildState} creates, in transactions of any size, one at a time. */
export type Fill = (transact: (work: (tables: WriteTables) => void) => void) => Promise<void>;

export interface BuildOptions {
  readonly owner: StateOwner;
  readonly readPosition: ReadPosition;
  readonly mapBytes?: number;
}

/**
 * Builds a state beside the valid one, durably and with a checkpoint. {@link switchState} makes it valid; if a crash happens
 * before, the next start removes it. Leaves no files if `fill` throws.
 */
export async function buildState(
  dataDirectory: string,
  options: BuildOptions,
  fill: Fill,
): Promise<{ readonly path: string; readonly position: StorePosition }> {
  const path = join(dataDirectory, nextName(statesIn(dataDirectory)));
  try {
    mkdirSync(path, { mode: 0o700 });
    const position = await fillState(path, options, fill);
    allocateLockFile(join(path, lockFileName));
    await writeCheckpoint(path, options.owner, { position, ...(await syncedData(join(path, dataFileName))) });
    // Writing the checkpoint has synced `path`. This call syncs the name of `path` itself.
    syncDirectory(dataDirectory);
    return { path, position };
  } catch (error) {
    // Classify the error before the files are deleted, because a full disk is detected by its free space.
    const failure = isDiskError(error) ? new StoreFailed('Building a state', path, error) : error;
    rmSync(path, { recursive: true, force: true });
    throw failure;
  }
}

/** Makes a built state the valid one. Durable when it returns. */
export function switchState(path: string): void {
  replaceFile(join(path, '..', currentFileName), new TextEncoder().encode(`${basename(path)}\n`));
}

async function fillState(path: string, options: BuildOptions, fill: Fill): Promise<StorePosition> {
  const environment = new LmdbEnvironment(path, { mapBytes: options.mapBytes ?? mapBytesDefault });
  try {
    const tables = new WriteTables(environment.tables);
    tables.live = true;
    await fill((work) => {
      environment.transact(() => {
        work(tables);
      });
    });
    return options.readPosition(tables);
  } finally {
    await environment.close();
  }
}

async function makeEmptyState(dataDirectory: string, options: StoreOptions): Promise<string> {
  for (const name of statesIn(dataDirectory)) refuseIfUsed(join(dataDirectory, name), options.owner);
  const { path } = await buildState(dataDirectory, options, async () => undefined);
  switchState(path);
  return path;
}

/** A crash during the creation of the first state leaves an empty one. Any other state without `CURRENT` has lost its pointer. */
function refuseIfUsed(path: string, owner: StateOwner): void {
  let applied = 0;
  try {
    applied = readCheckpoint(path, owner).position.appliedIndex;
  } catch (error) {
    if (error instanceof DataDirectoryRefused && error.code === 'checkpoint-missing') return;
    throw error;
  }
  if (applied === 0) return;
  const what = `the state has applied index ${applied}, but ${currentFileName} is missing`;
  throw new DataDirectoryRefused(
    'current-missing',
    path,
    what,
    `Write ${basename(path)} into ${currentFileName} in the same directory.`,
  );
}

/** Removes all other states, and temporary checkpoint files. */
function removeLeftovers(dataDirectory: string, current: string): void {
  for (const name of statesIn(dataDirectory)) {
    if (name !== basename(current)) rmSync(join(dataDirectory, name), { recursive: true, force: true });
  }
  for (const name of readdirSync(current)) {
    if (name.startsWith(temporaryPrefix)) rmSync(join(current, name), { force: true });
  }
}

/**
 * Allocates the disk blocks of LMDB's lock file. LMDB creates it as a sparse file and writes it through a memory map, so on a
 * full disk the first write to a page would raise SIGBUS instead of an error. The content is irrelevant while the environment is
 * closed.
 */
function allocateLockFile(path: string): void {
  const file = openSync(path, 'r+');
  try {
    const zeros = new Uint8Array(fstatSync(file).size);
    for (let at = 0; at < zeros.length;) at += writeSync(file, zeros, at);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Syncs the file of a closed state in the thread pool, because it may have gigabytes. */
async function syncedData(path: string): Promise<{ readonly metaPages: MetaPages; readonly dataBytes: number }> {
  const file = await open(path, 'r+');
  try {
    await file.sync();
    const start = new Uint8Array(metaHeaderBytes);
    await file.read(start, 0, start.length, 0);
    const bytes = new Uint8Array(2 * (pageBytesOf(start) ?? 0));
    await file.read(bytes, 0, bytes.length, 0);
    const metaPages = parseMetaPages(bytes);
    assert(metaPages !== null, "LMDB's file begins with its meta pages in a known layout");
    return { metaPages, dataBytes: (await file.stat()).size };
  } finally {
    await file.close();
  }
}

function statesIn(dataDirectory: string): string[] {
  return readdirSync(dataDirectory)
    .filter((name) => stateName.test(name))
    .toSorted();
}

function nextName(names: readonly string[]): string {
  const last = names.at(-1);
  const number = last === undefined ? 0 : Number(stateName.exec(last)?.[1]);
  return `state-${String(number + 1).padStart(6, '0')}`;
}
