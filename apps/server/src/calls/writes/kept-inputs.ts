import type { KeyObject } from 'node:crypto';

import { type Condition, guessesLevel, typesOfValue, type VariableInput } from '@env-cli/environments';
import { toRevision, type VariableCursor } from '@env-cli/keyspace';
import { encodeUtf8, equalBytes } from '@env-cli/support';
import type { VariableUpdate, WriteRequest } from '@env-cli/wire';

import { invalid } from '../errors/refusal.ts';
import { namespaceOf } from '../requests/requested-names.ts';
import { commonInputOf, updatesOf, type VariableInputs } from '../requests/variable-inputs.ts';
import { keyedHash } from '../secrets/keyed-hash.ts';
import { plaintextOf, type Secrets } from '../secrets/secrets.ts';

/** Whether an update of the write has `keep_value`. Such a write needs the newest state. */
export function keepsValues({ operations }: WriteRequest): boolean {
  for (const operation of operations) for (const { keepValue } of updatesOf(operation)) if (keepValue) return true;
  return false;
}

/** The state from which kept values are copied. */
export interface KeptValueSource {
  /** Null if the variable does not exist. */
  readonly variables: { of(environment: string, variable: string): VariableCursor | null };
  readonly featureLevel: number;
  readonly secrets: Secrets;
  readonly hashKey: KeyObject;
}

/**
 * Converts the parts of a write that need a present value, which apply cannot decrypt, and passes the others on. It copies the value
 * of an update with `keep_value` into the command, and compares a condition with the result of a template.
 */
export class KeptInputs implements VariableInputs {
  readonly #others: VariableInputs;
  readonly #request: WriteRequest;
  readonly #source: KeptValueSource;
  /** The variables that the write has set so far, and the environments that it has restored. */
  readonly #changed = new Set<string>();

  constructor(others: VariableInputs, request: WriteRequest, source: KeptValueSource) {
    this.#others = others;
    this.#request = request;
    this.#source = source;
  }

  input(environment: string, update: VariableUpdate, field: string): VariableInput {
    const key = `${environment} ${update.name}`;
    const wasChanged = this.#changed.has(key) || this.#changed.has(environment);
    this.#changed.add(key);
    if (!update.keepValue) return this.#others.input(environment, update, field);
    const { variables, featureLevel, secrets, hashKey } = this.#source;
    if (update.value !== '') throw invalid(field, 'can contain value or keep_value, not both');
    // The copied value is the one from before the write, so apply would refuse every attempt.
    if (wasChanged) throw invalid(`${field}.keep_value`, 'cannot follow a change of the variable in the same write');
    const common = commonInputOf(update, field);
    // A member without keys has only plain values, and apply checks those itself.
    if (!secrets.isOpen && common.secret !== true) return { ...common, value: null };
    const present = variables.of(environment, update.name);
    // Apply keeps a template, and refuses an inherited variable. A copy of the result would end the link.
    if (present?.origin && secrets.isOpen) return { ...common, value: null };
    // Apply refuses the write if the variable is missing. A retry of a write that was executed still gets its result.
    const bytes =
      present === null
        ? common.value.bytes
        : plaintextOf(secrets, { namespace: namespaceOf(this.#request), environment }, present).slice();
    return {
      ...common,
      value: { kind: 'plain', bytes },
      type: present === null ? null : common.type,
      // A value without a hash is stored unencrypted.
      hash: common.secret === false && featureLevel < guessesLevel ? null : keyedHash(hashKey, bytes),
      facts: { types: typesOfValue(bytes), unchangedSince: present?.changedRevision ?? toRevision(0), isKept: true },
    };
  }

  hasValue(environment: string, variable: string, text: string): Condition {
    const { variables, secrets, hashKey } = this.#source;
    const present = variables.of(environment, variable);
    if (!present?.isTemplate) return this.#others.hasValue(environment, variable, text);
    const hash = keyedHash(hashKey, encodeUtf8(text));
    const result = plaintextOf(secrets, { namespace: namespaceOf(this.#request), environment }, present);
    const unchangedSince = equalBytes(hash, keyedHash(hashKey, result)) ? present.changedRevision : toRevision(0);
    return { kind: 'variable-has-text', environment, variable, hash, unchangedSince };
  }

  unset(environment: string, variables: readonly string[]): void {
    this.#others.unset(environment, variables);
  }

  keepOnly(environment: string, variables: readonly string[]): void {
    this.#others.keepOnly(environment, variables);
  }

  restored(environment: string): void {
    this.#changed.add(environment);
    this.#others.restored(environment);
  }
}
