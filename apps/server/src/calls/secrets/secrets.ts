import { createSecretKey, type KeyObject } from 'node:crypto';

import { readKeyring } from '@env-cli/environments';
import { type ReadTables, readClusterIdentity, type VariableCursor, type VariableValue } from '@env-cli/keyspace';

import { token } from '../../base/providers.ts';
import { Refused } from '../errors/refusal.ts';

/** The variable that a value belongs to. A value that was encrypted for one variable does not decrypt for another. */
export interface SecretPlace {
  readonly namespace: string;
  readonly environment: string;
  readonly variable: string;
}

/**
 * Encrypts and decrypts secrets, and all other values that were not declared as not secret. This runs on the API thread. Other
 * threads and members see only encrypted values.
 */
export interface Secrets {
  /** Whether this member can read and write secrets. */
  readonly isOpen: boolean;

  /** Whether this member encrypts secrets. */
  readonly seals: boolean;

  /** Number of decryptions since the start. Each one takes a few microseconds of the API thread. */
  readonly decryptions: number;

  /** The key for the hashes of secrets (32 bytes). Throws {@link Refused} if it is not available. */
  hashKeyIn(tables: ReadTables): KeyObject;

  /**
   * Reserves encryptions for `count` values. Returns null if there are enough, so that the caller need not wait. Rejects with
   * `MemberUnavailable` if the cluster cannot reserve more, and with {@link Refused}.
   */
  ensureSeals(count: number): Promise<void> | null;

  /** Encrypts a value for a proposal. Throws {@link Refused}. */
  seal(place: SecretPlace, text: Uint8Array): VariableValue;

  /** Decrypts the value at the cursor. With `once`, it does not displace cached values. Throws {@link Refused}. */
  open(place: SecretPlace, cursor: VariableCursor, use?: 'once'): Uint8Array;
}

/** The plain value at the cursor, decrypted if necessary. Throws {@link Refused}. */
export function plaintextOf(secrets: Secrets, place: Omit<SecretPlace, 'variable'>, cursor: VariableCursor): Uint8Array {
  const isClear = !cursor.secret && !cursor.sealed;
  return isClear ? cursor.valueBytes : secrets.open({ ...place, variable: cursor.name }, cursor);
}

/** Stores secrets in plain text, for clusters that were started with `--plain-secrets`. */
export const plainSecrets: Secrets = {
  isOpen: true,
  seals: false,
  decryptions: 0,
  hashKeyIn: clusterHashKey,
  ensureSeals: () => null,
  seal: (_place, bytes) => ({ kind: 'plain', bytes }),
  open: (place, cursor) => {
    if (cursor.sealed) throw locked(place);
    return cursor.valueBytes;
  },
};

/** For members without a master key: refuses to read and write secrets. */
export const lockedSecrets: Secrets = {
  isOpen: false,
  seals: false,
  decryptions: 0,
  hashKeyIn: clusterHashKey,
  ensureSeals: () => null,
  seal: (place) => {
    throw locked(place);
  },
  open: (place) => {
    throw locked(place);
  },
};

/**
 * The key for hashes in a cluster without encryption. In a cluster with encryption, its hashes would match no stored hash, and
 * conditions on values would fail.
 */
function clusterHashKey(tables: ReadTables): KeyObject {
  if (readKeyring(tables) !== null) throw new Refused({ code: 'secrets-locked', environment: '', variable: '' });
  const identity = readClusterIdentity(tables);
  if (identity === null) throw new Refused({ code: 'not-bootstrapped' });
  return createSecretKey(identity.hashKey);
}

function locked({ environment, variable }: SecretPlace): Refused {
  return new Refused({ code: 'secrets-locked', environment, variable });
}

export const SECRETS = token<Secrets>('secrets');
