import { createHash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';

import { readKeyring } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { backupsIn, type BackupStore, type NamedBackup, nameStartOf } from '@env-cli/provider-registry';

const tagDigits = 16;
const pattern = /^\.(.+)\.key-([0-9a-f]+)$/;
const content = 'env-cli: the backup in this name is the first one after a change of the master key.\n';

/**
 * A value that changes whenever the keys are wrapped again. The id of the master key would miss a key command and a new holder.
 * Empty if the cluster does not encrypt.
 */
export function keyTagOf(tables: ReadTables): string {
  const keyring = readKeyring(tables);
  return keyring === null ? '' : createHash('sha256').update(keyring.hashKey.wrapped).digest('hex').slice(0, tagDigits);
}

/**
 * Tells any later leader which key the backups in a store have, although it reads no object. The first backup with a key gets a
 * small file `.BACKUP.key-TAG` beside it. The tag is not in the name of the backup, because version 0.5.0 would not find that backup.
 */
export class KeyMarks {
  readonly #store: BackupStore;
  readonly #clusterId: string;

  constructor(store: BackupStore, clusterId: string) {
    this.#store = store;
    this.#clusterId = clusterId;
  }

  /** The tag of the newest mark up to this backup. Null if there is none. */
  async tagOf(backup: NamedBackup, signal: AbortSignal): Promise<string | null> {
    const files = await this.#store.list(`.${nameStartOf(this.#clusterId)}`, signal);
    const tags = new Map(
      files.map(({ name }) => pattern.exec(name)?.slice(1) as [string, string] | undefined).filter((pair) => pair !== undefined),
    );
    const mark = backupsIn([...tags.keys()], this.#clusterId).find(({ name }) => name <= backup.name);
    return mark === undefined ? null : tags.get(mark.name)!;
  }

  async add(backup: NamedBackup, tag: string, temporary: string, signal: AbortSignal): Promise<void> {
    try {
      await writeFile(temporary, content, { mode: 0o600 });
      await this.#store.add(`.${backup.name}.key-${tag}`, temporary, signal);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}
