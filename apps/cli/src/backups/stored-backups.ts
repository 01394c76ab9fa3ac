import {
  type BackupSource,
  BackupStoreError,
  isUrl,
  listStoredBackups,
  type StoredBackup,
  type Visibility,
  withStoredBackup,
} from '@env-cli/provider-registry';

import { CliError, exitCodes } from '../errors/cli-error.ts';
import { requireFullPackage } from '../installation.ts';
import type { Invocation } from '../invocation.ts';
import { printMessage } from '../output/io.ts';
import { type MemberCredentials, storeSettingsOf } from './store-settings.ts';

export interface SourceOptions extends MemberCredentials {
  /** Selects among the backups of a directory or prefix. */
  readonly clusterId?: string | undefined;
}

const exitCodeOf: Readonly<Record<BackupStoreError['code'], number>> = {
  'invalid-url': exitCodes.usage,
  // As for a missing file.
  'not-found': exitCodes.refused,
  refused: exitCodes.refused,
  unavailable: exitCodes.unavailable,
};

/** Returns the scheduled backups in a directory or below the URL of a prefix, newest first. */
export async function listBackups(
  invocation: Invocation,
  location: string,
  options: SourceOptions,
  which: Visibility,
): Promise<StoredBackup[]> {
  return listStoredBackups(sourceOf(invocation, location, options), which).catch(refuse);
}

/** Calls `work` with a local file of a backup, or of the newest one of a directory or prefix. `origin` is its URL or path. */
export async function withBackupFile<T>(
  invocation: Invocation,
  location: string,
  options: SourceOptions,
  work: (file: string, origin: string) => Promise<T>,
): Promise<T> {
  return withStoredBackup(sourceOf(invocation, location, options), work).catch(refuse);
}

function sourceOf({ io }: Invocation, location: string, options: SourceOptions): BackupSource {
  if (isUrl(location)) requireFullPackage('a backup in an object store');
  return {
    location,
    clusterId: options.clusterId ?? '',
    settings: storeSettingsOf(io.env, options),
    signal: io.interrupted,
    warn: (message) => printMessage(io, message),
  };
}

function refuse(error: unknown): never {
  throw error instanceof BackupStoreError ? new CliError(exitCodeOf[error.code], `${error.message}.`) : error;
}
