import type { KeyObject } from 'node:crypto';

import { type Condition, typesOfValue, type VariableInput } from '@env-cli/environments';
import type { Revision, VariableCursor } from '@env-cli/keyspace';
import { encodeUtf8, equalBytes } from '@env-cli/support';
import type { VariableUpdate } from '@env-cli/wire';

import { commonInputOf, type VariableInputs } from '../requests/variable-inputs.ts';
import { keyedHash } from '../secrets/keyed-hash.ts';
import { pendingHash } from './write-body.ts';

/** The properties of a variable that the preparation of a write needs. */
export type KnownVariable = Pick<VariableCursor, 'secret' | 'type' | 'isHashed' | 'valueBytes' | 'changedRevision'>;

/** The variables of a local state, which can be slightly outdated. */
export interface KnownVariables {
  /** Null if the variable does not exist. The result is valid until the next call. */
  of(environment: string, variable: string): KnownVariable | null;
}

const notHeld = 0 as Revision;

/**
 * Lets apply decide whether a variable is secret, and which type it has.
 *
 * Every value is hashed and encrypted, unless the request declares that it is not secret. Another client can mark the variable as
 * secret at any time before the write is applied. No state that this member can read would therefore justify a plain value in the
 * log.
 */
export class UndeclaredInputs implements VariableInputs {
  readonly #known: KnownVariables;
  readonly #hashKey: KeyObject;

  constructor(known: KnownVariables, hashKey: KeyObject) {
    this.#known = known;
    this.#hashKey = hashKey;
  }

  input(environment: string, update: VariableUpdate, field: string): VariableInput {
    const common = commonInputOf(update, field);
    const { name, value, secret, type, comment } = common;
    if (secret === false) return common;
    const text = value.bytes;
    const hash = pendingHash;
    if (secret === true && type !== null) return { ...common, hash };
    const types = type === null ? typesOfValue(text) : 0;
    const facts = { types, unchangedSince: this.#unchangedSince(environment, name, text) };
    return { name, value, secret, hash, type, comment, facts };
  }

  hasValue(environment: string, variable: string, text: string): Condition {
    const bytes = encodeUtf8(text);
    const unchangedSince = this.#unchangedSince(environment, variable, bytes);
    return { kind: 'variable-has-text', environment, variable, hash: keyedHash(this.#hashKey, bytes), unchangedSince };
  }

  /** The revision since which the variable has had this plain value. 0 if it has another value. */
  #unchangedSince(environment: string, variable: string, text: Uint8Array): Revision {
    const cursor = this.#known.of(environment, variable);
    const isUnchanged = cursor !== null && !cursor.isHashed && equalBytes(cursor.valueBytes, text);
    return isUnchanged ? cursor.changedRevision : notHeld;
  }

  // Apply sees the results of earlier operations, so these notifications are not needed.
  unset(): void {}
  keepOnly(): void {}
  restored(): void {}
}
