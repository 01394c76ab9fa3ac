import { metaKeys, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { unreachable } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import {
  addedDataKeysMax,
  type DataKey,
  dataKeysMax,
  decodeKeyring,
  encodeKeyring,
  type KeyringRow,
  sealsPerDataKeyMax,
  type WrappedKey,
} from './keyring-row.ts';
import { encodeHeldMasterKey, type KeyHolder, readKeyHolders } from './key-holders.ts';
import type { StateCaches } from '../apply/state-caches.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { CommandResult } from '../results/command-result.ts';

type Bodies = Extract<
  CommandBody,
  {
    readonly kind:
      'found-keyring' | 'add-data-key' | 'extend-keyring' | 'take-seals' | 'rewrap-keys' | 'hold-master-key' | 'mark-resealed';
  }
>;

/**
 * Applies changes of the encryption keys. Apply sees only wrapped keys and cannot check them, so the proposer must have unwrapped
 * the present keys.
 */
export class KeyringCommands {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;

  constructor(transaction: StateTransaction, caches: StateCaches) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  apply(body: Bodies): CommandResult {
    const { revision } = this.#transaction.progress;
    const before = readKeyring(this.#transaction.tables);
    const after = this.#changed(body, before);
    if (after === null) return { kind: 'unchanged', revision };
    if ('code' in after) return { kind: 'refused', refusal: after };
    this.#caches.seals = true;
    this.#caches.newestKeyId = after.dataKeys.at(-1)!.id;
    this.#transaction.putMeta('keyring', encodeKeyring(after));
    if (body.kind === 'hold-master-key') this.#putHolders(body.masterKey, body.holders);
    // A key of a file or a command has replaced the master key. Its holders have the former one.
    if (body.kind === 'rewrap-keys' && readKeyHolders(this.#transaction.tables).length > 0) this.#putHolders(body.masterKey, []);
    return { kind: 'applied', revision };
  }

  /** Null if the keyring has changed since the command was created. The proposer must read it again. */
  #changed(body: Bodies, before: KeyringRow | null): KeyringRow | Refusal | null {
    if (body.kind === 'found-keyring') return before === null ? this.#created(body, body.dataKey) : null;
    if (before === null) {
      const isFirst = body.kind === 'hold-master-key' && body.version === 0 && body.dataKeys.length === 1;
      return isFirst ? this.#created(body, body.dataKeys[0]!) : null;
    }
    const { version, dataKeys } = before;
    const newest = dataKeys.at(-1)!;
    switch (body.kind) {
      case 'add-data-key':
        return body.id === newest.id + 1 ? this.#extended(before, body.key, addedDataKeysMax) : null;
      case 'extend-keyring':
        return body.version === version ? this.#extended(before, body.key, dataKeysMax) : null;
      case 'take-seals': {
        // Not only the newest key: members change to a new key after a delay.
        const dataKey = dataKeys.find(({ id }) => id === body.id);
        if (dataKey === undefined || dataKey.sealsTaken + body.count > sealsPerDataKeyMax) return null;
        const taken = { ...dataKey, sealsTaken: dataKey.sealsTaken + body.count };
        return { ...before, dataKeys: dataKeys.map((key) => (key === dataKey ? taken : key)) };
      }
      case 'rewrap-keys':
      case 'hold-master-key': {
        if (body.version !== version || body.dataKeys.length !== dataKeys.length) return null;
        return {
          ...before,
          version: version + 1,
          masterKey: body.masterKey.slice(),
          hashKey: copyWrappedKey(body.hashKey),
          dataKeys: dataKeys.map((key, place) => ({ ...key, ...copyWrappedKey(body.dataKeys[place]!) })),
        };
      }
      case 'mark-resealed':
        if (body.round !== before.scanRound) return null;
        return body.id <= newest.id && body.id > before.resealedId ? { ...before, resealedId: body.id } : null;
      default:
        return unreachable(body);
    }
  }

  #created({ masterKey, hashKey }: Pick<KeyringRow, 'masterKey' | 'hashKey'>, dataKey: WrappedKey): KeyringRow {
    const first = this.#dataKey(1, dataKey);
    return { version: 1, masterKey: masterKey.slice(), hashKey: copyWrappedKey(hashKey), dataKeys: [first], resealedId: 0 };
  }

  #putHolders(masterKey: Uint8Array, holders: readonly KeyHolder[]): void {
    this.#transaction.putMeta('masterKey', encodeHeldMasterKey({ masterKey, holders }));
  }

  #extended(before: KeyringRow, key: WrappedKey, max: number): KeyringRow | Refusal {
    const { version, dataKeys } = before;
    if (dataKeys.length >= max) return { code: 'too-many-data-keys', max };
    return { ...before, version: version + 1, dataKeys: [...dataKeys, this.#dataKey(dataKeys.at(-1)!.id + 1, key)] };
  }

  #dataKey(id: number, key: WrappedKey): DataKey {
    return { id, createdAtMs: this.#transaction.progress.peopleTimeMs, sealsTaken: 0, ...copyWrappedKey(key) };
  }
}

/** Copies a key of a command. Its arrays are views of the entry, which is valid only during its transaction. */
function copyWrappedKey({ wrapped, check }: WrappedKey): WrappedKey {
  return { wrapped: wrapped.slice(), check: check.slice() };
}

/** Records that secrets can use this data key again, or none if it is 0. A scan that has begun no longer counts. */
export function requireScan(transaction: StateTransaction, keyId: number): void {
  const keyring = readKeyring(transaction.tables);
  if (keyring === null) return;
  const { resealedId, scanRound = 0 } = keyring;
  transaction.putMeta(
    'keyring',
    encodeKeyring({ ...keyring, resealedId: Math.min(resealedId, keyId), scanRound: scanRound + 1 }),
  );
}

/** The encryption keys of the cluster. Null if it has none. */
export function readKeyring(tables: ReadTables): KeyringRow | null {
  const bytes = tables.get('meta', metaKeys.keyring);
  return bytes === undefined ? null : decodeKeyring(bytes);
}
