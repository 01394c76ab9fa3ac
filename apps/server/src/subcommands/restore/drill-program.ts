import { type Cipher, dataKeyPurpose, unwrapWithAny } from '@env-cli/encryption';
import { type BackupFacts, BackupRefused } from '@env-cli/snapshot-file';
import { DataDirectoryRefused, StoreFailed } from '@env-cli/store-lmdb';
import { hexOf } from '@env-cli/support';

import { StartRefused } from '../../base/options/exit-codes.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { regionCertificateOf } from '../../base/tls/region-certificate.ts';
import { type HeldKeyring, KeyHoldersAway } from '../../calls/secrets/key-holders.ts';
import { keysRefused, masterKeySourcesOf } from '../../calls/secrets/master-key-options.ts';
import { mastersOf } from '../../calls/secrets/usable-master-keys.ts';
import { restoreMember } from './restore-member.ts';
import { type OpenedValues, openStoredSecrets } from './stored-secrets.ts';

export interface DrillResult {
  readonly backup: BackupFacts;
  readonly region: string | null;
  readonly openedValues: OpenedValues;
  /** The id of the master key. Empty for a key command, and null if the backup is not encrypted. */
  readonly masterKey: string | null;
}

/**
 * The part of `env-cli backup drill` that needs the code of a member: restores a backup into the data directory, and decrypts all
 * its values. No member starts, so only key services are called. Throws {@link StartRefused}.
 */
export async function runDrill(from: string, options: OptionValues): Promise<DrillResult> {
  let ciphers: ReadonlyMap<number, Cipher> = new Map();
  let openedValues: OpenedValues | undefined;
  let masterKey: string | null = null;
  try {
    const { backup, region } = await restoreMember({
      from,
      dataDir: options['server.data_dir'],
      memberId: 1,
      members: [{ memberId: 1, address: '127.0.0.1:0' }],
      access: { kind: 'keep' },
      isDrill: true,
      region: regionCertificateOf(options)?.identity ?? null,
      mapBytes: options['storage.map_size'],
      checkKeys: async (keyring, clusterId) => {
        masterKey = hexOf(keyring.masterKey);
        ciphers = await ciphersOf(from, keyring, clusterId, options);
      },
      checkState: (tables) => {
        openedValues = openStoredSecrets(from, tables, ciphers);
      },
    });
    return { backup, region, openedValues: openedValues!, masterKey };
  } catch (error) {
    if (error instanceof StoreFailed)
      throw new StartRefused(
        'data',
        `the restore failed (${error.code}). Set TMPDIR to a directory with space for the whole state`,
      );
    if (error instanceof KeyHoldersAway) throw new StartRefused('keys', `${from}: no secret was opened: ${error.message}`);
    if (error instanceof BackupRefused || error instanceof DataDirectoryRefused) throw new StartRefused('data', error.message);
    throw keysRefused(error);
  }
}

async function ciphersOf(
  path: string,
  keyring: HeldKeyring,
  clusterId: Uint8Array,
  options: OptionValues,
): Promise<Map<number, Cipher>> {
  const needs = `${path}: it needs the master key ${hexOf(keyring.masterKey) || 'of a key command'}`;
  const sources = masterKeySourcesOf(options, clusterId, 'backup');
  if (sources === null) {
    const flags =
      keyring.holders.length === 0 ? '--master-key-file or --master-key-command' : '--master-key-kms or --recovery-key-file';
    throw new StartRefused('keys', `${needs}. Name the folder of the cluster, or set ${flags}`);
  }
  try {
    const masters = await mastersOf(keyring, sources);
    const ciphers = new Map<number, Cipher>();
    for (const dataKey of keyring.dataKeys) {
      const opened = await unwrapWithAny(masters, dataKeyPurpose(dataKey.id), dataKey);
      if (opened === null) {
        const next = 'Use the master key that the cluster had at the time of the backup';
        throw new StartRefused('keys', `${needs}, which ${sources.masterKeys.where} does not have. ${next}`);
      }
      ciphers.set(dataKey.id, opened.cipher);
    }
    return ciphers;
  } finally {
    await sources.keyHolders.close();
  }
}
