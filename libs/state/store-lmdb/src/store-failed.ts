import { statfsSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname } from 'node:path';

/** The kind of a disk error. `disk-full` can be fixed by freeing space. */
export type StoreFailureCode = 'disk-full' | 'map-full' | 'no-memory' | 'io-error';

/**
 * The state can no longer be written, and the member must stop.
 *
 * The failed transaction has no effect. The store fails all later calls with the same error. After a failed fsync the kernel may
 * have discarded the pages, so a successful retry would prove nothing.
 */
export class StoreFailed extends Error {
  override readonly name = 'StoreFailed';
  readonly code: StoreFailureCode;
  /** The affected file. */
  readonly path: string;

  constructor(doing: string, path: string, cause: unknown) {
    const { code, reason, next = advice[code] } = describe(path, cause);
    super(`${doing} failed at ${path}: ${reason}. The member stops, and no acknowledged write is lost. ${next}`, {
      cause,
    });
    this.code = code;
    this.path = path;
  }
}

const advice: Record<StoreFailureCode, string> = {
  'disk-full': 'Free space on this disk, then start the member again.',
  'map-full': 'Raise the map size of the store, then start the member again.',
  'no-memory':
    'Raise the limit on address space (ulimit -v, LimitAS), lower storage.map_size or free memory, then start the member again.',
  'io-error': 'Check the disk and its file system, then start the member again.',
};

const raiseFileLimit =
  'Raise the limit on open files (ulimit -n, LimitNOFILE) or lower server.connections_max, then start the member again.';

/** LMDB's error code for a full map (lmdb.h). */
const mapFull = -30_792;

/** If less space is free and LMDB reports EIO, the disk is treated as full. */
const fullBelowBytes = 2 ** 20;

/** lmdb-js reports numeric error codes: an errno, or an LMDB code below −30,700. Node and this project use strings. */
export function isLmdbError(error: unknown): boolean {
  return typeof fieldsOf(error).code === 'number';
}

/** True for errors of Node's file system and of LMDB. All other errors are bugs and are thrown unchanged. */
export function isDiskError(error: unknown): boolean {
  return isLmdbError(error) || typeof fieldsOf(error).errno === 'number';
}

function describe(
  path: string,
  cause: unknown,
): { readonly code: StoreFailureCode; readonly reason: string; readonly next?: string } {
  const { code, errno, message } = fieldsOf(cause);
  const text = String(message ?? cause);
  if (code === mapFull) return { code: 'map-full', reason: text };
  // Node negates the errno; LMDB does not.
  const number = typeof code === 'number' ? code : -Number(errno);
  const { ENOSPC, EDQUOT, EIO, ENOMEM, EMFILE, ENFILE } = constants.errno;
  if (number === EMFILE || number === ENFILE) return { code: 'io-error', reason: text, next: raiseFileLimit };
  if (number === ENOMEM) return { code: 'no-memory', reason: named('ENOMEM', text) };
  if (number === ENOSPC) return { code: 'disk-full', reason: named('ENOSPC', text) };
  if (number === EDQUOT) return { code: 'disk-full', reason: named('EDQUOT', text) };
  // On a full disk the first pages of a commit may still be written. LMDB reports this short write as EIO (mdb_page_flush).
  if (code === EIO && freeBytes(path) < fullBelowBytes)
    return { code: 'disk-full', reason: `the disk is full (LMDB reports: ${text})` };
  return { code: 'io-error', reason: text };
}

/** Adds the name of the error, which LMDB's message lacks. */
function named(name: string, text: string): string {
  return text.startsWith(name) ? text : `${name}: ${text}`;
}

function freeBytes(path: string): number {
  try {
    const { bavail, bsize } = statfsSync(dirname(path));
    return bavail * bsize;
  } catch {
    // If even the free space cannot be read, the disk has another problem.
    return Infinity;
  }
}

function fieldsOf(error: unknown): { readonly code?: unknown; readonly errno?: unknown; readonly message?: unknown } {
  return typeof error === 'object' && error !== null ? error : {};
}
