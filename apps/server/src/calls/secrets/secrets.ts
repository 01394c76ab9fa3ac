import { createSecretKey, type KeyObject } from 'node:crypto';

import { originOf, type SecretPlace } from '@env-cli/encryption';
import { filledTemplate, readKeyring } from '@env-cli/environments';
import {
  readClusterIdentity,
  type ReadTables,
  type Variable,
  type VariableContent,
  type VariableCursor,
  type VariableValue,
} from '@env-cli/keyspace';

import { token } from '../../base/providers.ts';
import { Refused } from '../errors/refusal.ts';

export type { SecretPlace };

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

  /** The same key without a read, for the results of templates in responses. Null while the member does not know it. */
  readonly hashKey: KeyObject | null;

  /**
   * Reserves encryptions for `count` values. Returns null if there are enough, so that the caller need not wait. Rejects with
   * `MemberUnavailable` if the cluster cannot reserve more, and with {@link Refused}.
   */
  ensureSeals(count: number): Promise<void> | null;

  /** Encrypts a value for a proposal. Throws {@link Refused}. */
  seal(place: SecretPlace, text: Uint8Array): VariableValue;

  /** Decrypts one stored value, for its origin. With `once`, it does not displace cached values. Throws {@link Refused}. */
  open(place: SecretPlace, stored: Pick<Variable, 'value' | 'secret'>, use?: 'once'): Uint8Array;
}

/** The value at the cursor, decrypted and resolved if necessary. Throws {@link Refused}. */
export function plaintextOf(secrets: Secrets, place: Omit<SecretPlace, 'variable'>, cursor: VariableCursor): Uint8Array {
  if (cursor.isTemplate) return resolvedTextOf(secrets, place, cursor.variable());
  if (!cursor.secret && !cursor.sealed) return cursor.valueBytes;
  return secrets.open(
    { namespace: place.namespace, environment: cursor.origin || place.environment, variable: cursor.name },
    cursor,
  );
}

/** Like {@link plaintextOf}, for an object. */
export function resolvedTextOf(secrets: Secrets, place: Omit<SecretPlace, 'variable'>, variable: VariableContent): Uint8Array {
  const literal = storedTextOf(secrets, place, variable);
  const template = variable.details?.template;
  if (!template) return literal;
  return filledTemplate(
    { literal, references: template.references },
    template.parts.map((part) => resolvedTextOf(secrets, place, part)),
  );
}

/** The value of a variable, or the literal characters of a template. Throws {@link Refused}. */
export function storedTextOf(secrets: Secrets, place: Omit<SecretPlace, 'variable'>, variable: VariableContent): Uint8Array {
  return !variable.secret && variable.value.kind === 'plain'
    ? variable.value.bytes
    : secrets.open(originOf(place, variable), variable);
}

/** Stores secrets in plain text, for clusters that were started with `--plain-secrets`. */
export const plainSecrets: Secrets = {
  isOpen: true,
  seals: false,
  decryptions: 0,
  hashKeyIn: clusterHashKey,
  hashKey: null,
  ensureSeals: () => null,
  seal: (_place, bytes) => ({ kind: 'plain', bytes }),
  open: (place, { value }) => {
    if (value.kind === 'sealed') throw locked(place);
    return value.bytes;
  },
};

/** For members without a master key: refuses to read and write secrets. */
export const lockedSecrets: Secrets = {
  isOpen: false,
  seals: false,
  decryptions: 0,
  hashKeyIn: clusterHashKey,
  hashKey: null,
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
