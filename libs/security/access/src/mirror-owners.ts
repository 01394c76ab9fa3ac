import { bytesOfBinaryString, type ReadTables } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { headKey } from './head.ts';
import type { EditedState } from './rule-editor.ts';

/** A mirror, by its names. */
export interface MirrorKey {
  readonly namespace: string;
  readonly mirror: string;
}

const format = 1;
/** Lower than the other prefixes: a restore can keep the owners and append other rules. */
const ownerPrefix = 'd';

/** The owners of mirrors, within a transaction of the state machine. */
export class MirrorOwners {
  readonly #state: Pick<EditedState, 'access' | 'progress'>;

  constructor(state: Pick<EditedState, 'access' | 'progress'>) {
    this.#state = state;
  }

  /** Sets the owner of a mirror. Null: it belongs to the cluster. Returns whether it had another owner. */
  set(mirror: MirrorKey, owner: string | null): boolean {
    const { access } = this.#state;
    const key = keyOfOwner(mirror);
    const before = access.get(key);
    if ((before === undefined ? null : decodeOwner(before)) === owner) return false;
    if (owner === null) access.remove(key);
    else access.put(key, new ByteWriter().u8(format).text(owner).take());
    return true;
  }

  /**
   * Gives the rules a new version after a change of a mirror, because the rights that a request needs can depend on mirrors. After
   * a definition, members check all requests in progress again. The mode does not matter, because tokens have only granted rights in
   * every mode.
   */
  mirrorsChanged(kind: 'defined' | 'deleted'): void {
    const { access, progress } = this.#state;
    if (access.get(headKey) === undefined) return;
    progress.accessVersion++;
    if (kind === 'defined') progress.accessFloor = progress.accessVersion;
  }
}

/** The principal whose rights a mirror has. Null if the mirror belongs to the cluster. */
export function readMirrorOwner(tables: ReadTables, mirror: MirrorKey): string | null {
  const row = tables.get('access', bytesOfBinaryString(keyOfOwner(mirror)));
  return row === undefined ? null : decodeOwner(row);
}

/** Whether a row of the table `access` contains an owner. */
export function isMirrorOwnerKey(key: string): boolean {
  return key.startsWith(ownerPrefix);
}

/** The key of the row: the prefix, namespace and name. None of them contains a zero character. */
function keyOfOwner({ namespace, mirror }: MirrorKey): string {
  return `${ownerPrefix}${namespace}\0${mirror}`;
}

function decodeOwner(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== format) throw new MalformedBytes('the owner of a mirror has an unknown format');
  const owner = reader.text();
  reader.end();
  return owner;
}
