import { type KeyringRow, readKeyHolders, readKeyring } from '@env-cli/environments';
import { MemoryTables, nameOfKey, namespaceOfKey, partsOf, readLive, type Row } from '@env-cli/keyspace';
import { BackupReader, BackupRefused } from '@env-cli/snapshot-file';
import { hexOf } from '@env-cli/support';

import type { Cipher } from './cipher.ts';
import type { MasterKeySource } from './master-key.ts';
import { openValue } from './sealing.ts';
import { originOf } from './secret-place.ts';
import { dataKeyPurpose, hashKeyPurpose, unwrapWithAny } from './unwrapped-key.ts';

export interface BackupKeys {
  readonly keyring: KeyringRow;
  /** The key services and recovery keys that hold the master key. */
  readonly holders: readonly string[];
  /** Names the master key in a sentence. */
  readonly description: string;
}

/** The keys in the rows of `meta`. Null if the cluster did not encrypt. */
export function backupKeysOf(meta: readonly Row[]): BackupKeys | null {
  const tables = new MemoryTables();
  for (const { key, value } of meta) tables.put('meta', key, value);
  const keyring = readKeyring(tables);
  if (keyring === null) return null;
  const holders = readKeyHolders(tables).map(({ name }) => name);
  const heldBy = holders.length === 0 ? '' : `, held by ${holders.join(', ')}`;
  return { keyring, holders, description: `${hexOf(keyring.masterKey) || 'of a key command'}${heldBy}` };
}

/**
 * Decrypts all keys of a backup and the present values of all its environments. Returns the number of these values. Rejects with
 * `BackupRefused` and `MasterKeyProblem`.
 */
export async function openBackupSecrets(path: string, keys: BackupKeys, source: MasterKeySource): Promise<number> {
  const ciphers = await ciphersOf(path, keys, source);
  const reader = await BackupReader.open(path);
  try {
    let count = 0;
    for await (const rows of reader.rows())
      for (const row of rows) {
        // This table is the first one.
        if (row.table !== 'environments') return count;
        count += reader.decodeRows(() => openEnvironment(path, row, ciphers));
      }
    return count;
  } finally {
    await reader.close();
  }
}

async function ciphersOf(
  path: string,
  { keyring, description }: BackupKeys,
  source: MasterKeySource,
): Promise<Map<number, Cipher>> {
  const masters = source.keys();
  if ((await unwrapWithAny(masters, hashKeyPurpose, keyring.hashKey)) === null) {
    const what = `it needs the master key ${description}, but ${source.where} has ${masters.map(({ name }) => hexOf(name)).join(', ')}`;
    throw new BackupRefused('master-key-wrong', path, what, 'Use the master key that the cluster had at the time of the backup.');
  }
  const ciphers = new Map<number, Cipher>();
  for (const dataKey of keyring.dataKeys) {
    const opened = await unwrapWithAny(masters, dataKeyPurpose(dataKey.id), dataKey);
    if (opened === null) throw undecryptable(path, dataKeyPurpose(dataKey.id));
    ciphers.set(dataKey.id, opened.cipher);
  }
  return ciphers;
}

function openEnvironment(path: string, { key, value }: Row, ciphers: ReadonlyMap<number, Cipher>): number {
  const [namespace, environment] = [namespaceOfKey(key), nameOfKey(key)];
  let count = 0;
  for (const cursor = readLive(namespace, environment, value)?.variables(); cursor?.next();)
    for (const part of partsOf(cursor.variable())) {
      if (part.value.kind === 'plain') continue;
      const cipher = ciphers.get(part.value.keyId);
      if (cipher === undefined || openValue(cipher, originOf({ namespace, environment }, part), part.value) === null)
        throw undecryptable(path, `${cursor.name} of ${environment} in the namespace ${namespace}`);
      count++;
    }
  return count;
}

function undecryptable(path: string, what: string): BackupRefused {
  return new BackupRefused(
    'backup-damaged',
    path,
    `the master key is right, but ${what} cannot be decrypted`,
    'Use another backup.',
  );
}
