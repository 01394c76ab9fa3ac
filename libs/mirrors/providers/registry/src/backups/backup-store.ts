import type { Removal } from '@env-cli/provider-common';

/** A place that keeps backups: a directory, or a prefix in an object store. */
export interface BackupStore {
  /** The path or the URL. It contains no credential. */
  readonly location: string;
  locationOf(name: string): string;
  /** Lists the files whose names start with `start`, without those in folders. */
  list(start: string, signal: AbortSignal): Promise<StoredFile[]>;
  /** Stores a local file, and may move it. The name appears only with the complete content. */
  add(name: string, path: string, signal: AbortSignal): Promise<void>;
  remove(name: string, signal: AbortSignal): Promise<Removal>;
  /** As `list`, for the files behind delete markers. */
  listHidden(start: string, signal: AbortSignal): Promise<StoredFile[]>;
  /** Whether the store itself deletes these files after some time. */
  expiresHidden(start: string, signal: AbortSignal): Promise<boolean>;
  /** Releases connections and credentials. A later call opens new ones. */
  close(): void;
}

export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
  /** Only for a file behind a delete marker. */
  readonly version?: string;
}

/** The message names the place, the problem and the next step. */
export class BackupStoreError extends Error {
  override readonly name = 'BackupStoreError';
  readonly code: 'invalid-url' | 'not-found' | 'refused' | 'unavailable';
  /** The message without the location of the store at its start. */
  readonly problem: string;

  constructor(code: BackupStoreError['code'], problem: string, location?: string) {
    super(location === undefined ? problem : `${location}: ${problem}`);
    this.code = code;
    this.problem = problem;
  }
}
