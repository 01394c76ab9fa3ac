import { type BackupKeys, backupKeysOf } from '@env-cli/encryption';
import { type BackupFacts, BackupRefused, checkBackup } from '@env-cli/snapshot-file';
import { hexOf } from '@env-cli/support';

import type { SourceOptions } from '../backups/stored-backups.ts';
import { refusedError, usageError } from '../errors/cli-error.ts';
import type { ClusterFolder } from './cluster-folder.ts';
import { type FolderKey, keptKeysFolder, masterKeysIn } from './master-keys.ts';
import { environmentOf, relocated } from './member-environment.ts';

export interface CheckedBackup {
  readonly facts: BackupFacts;
  readonly keys: BackupKeys | null;
}

/** The options that decide whether a member can restore a backup. */
const restoreOptions =
  /^(cloud\.|storage\.map_size$|security\.(master_key_(command|kms)|recovery_key_file)$|distributed\.region(_\w+_file)?$)/;

/** The place, credentials and keys of the backups of a cluster, as its first member has them. Paths name files in the folder. */
export class FolderBackups {
  readonly #folder: ClusterFolder;
  readonly #member: string;
  readonly #options: ReadonlyMap<string, unknown>;

  constructor(folder: ClusterFolder) {
    const member = folder.members[0]!;
    this.#folder = folder;
    this.#member = member.name;
    const local = JSON.stringify([...folder.configurationOf(member).options], (_, value: unknown) =>
      typeof value === 'string' ? relocated(value, folder.pathOf(member.name)) : value,
    );
    this.#options = new Map(JSON.parse(local) as [string, unknown][]);
  }

  url(): string {
    const url = this.#environment()['ENV_CLI_BACKUP_URL'] ?? this.#options.get('backup.url');
    if (typeof url === 'string' && url !== '') return url;
    const file = this.#folder.pathOf(`${this.#member}/member.toml`);
    throw usageError(
      `${file} does not set backup.url. Name a backup, a URL or a directory. For a drill or a restore, use --from`,
    );
  }

  sourceOptions(): SourceOptions {
    return { env: this.#environment(), clusterId: this.#folder.clusterId, providers: this.#options.get('cloud.providers') };
  }

  /** The environment of a server that restores a backup on this machine. */
  memberVariables(): Record<string, string> {
    const options = [...this.#options].filter(([name]) => restoreOptions.test(name));
    return { ...Object.fromEntries(options.flatMap(([name, value]) => variablesOf(name, value))), ...this.#environment() };
  }

  /** Reads the whole file. Refuses a damaged backup, and one of another cluster. */
  async check(file: string): Promise<CheckedBackup> {
    let keys: BackupKeys | null = null;
    const facts = await checkBackup(file, undefined, (meta) => (keys = backupKeysOf(meta))).catch((error: unknown) => {
      throw error instanceof BackupRefused ? refusedError(error.message) : error;
    });
    const { clusterId, path } = this.#folder;
    if (facts.clusterId === clusterId) return { facts, keys };
    throw refusedError(
      `${file} is a backup of the cluster ${facts.clusterId}, but ${path} belongs to ${clusterId}. Nothing was changed. Use another backup or folder`,
    );
  }

  /** Null if the backup needs no key file. Refuses if the members would have no source of its master key. */
  keyOf({ keys }: CheckedBackup, file: string): FolderKey | null {
    if (keys === null) return null;
    const key = masterKeysIn(this.#folder.path).get(hexOf(keys.keyring.masterKey));
    if (key !== undefined) return key;
    const ofCommand = keys.keyring.masterKey.length === 0 ? ['master_key_command'] : [];
    const sources = keys.holders.length > 0 ? ['master_key_kms', 'recovery_key_file'] : ofCommand;
    const variables = this.memberVariables();
    if (sources.some((name) => variables[variableOf(`security.${name}`)])) return null;
    const next =
      sources.length === 0
        ? `Copy its file to ${this.#folder.pathOf(`${keptKeysFolder}/${keys.description}.key`)}`
        : `Set ${sources.map((name) => `security.${name}`).join(' or ')} in each member.toml`;
    throw refusedError(`${file} needs the master key ${keys.description}, which the folder lacks. Nothing was changed. ${next}`);
  }

  #environment(): Record<string, string> {
    return environmentOf(this.#folder, this.#member, this.#folder.pathOf(this.#member));
  }
}

function variableOf(option: string): string {
  return `ENV_CLI_${option.replaceAll('.', '_').toUpperCase()}`;
}

function variablesOf(option: string, value: unknown): [string, string][] {
  if (Array.isArray(value)) return [[variableOf(option), value.join()]];
  if (typeof value !== 'object') return [[variableOf(option), typeof value === 'string' ? value : JSON.stringify(value)]];
  return Object.entries(value!).flatMap(([name, inner]) => variablesOf(`${option}.${name}`, inner));
}
