import { type Fingerprint, fingerprintLevel, type Label } from '@env-cli/keyspace';
import { unreachable, wordsOf } from '@env-cli/support';

import type { Command, WriteBody } from '../commands/command.ts';
import type { StateCaches } from '../apply/state-caches.ts';
import type { Condition, Operation, VariableInput } from '../commands/operation.ts';

/**
 * The kind of key in a fingerprint. A cluster with plain secrets gets another hash key when it gets a keyring. Fingerprints of
 * different kinds cannot be compared.
 */
const fingerprintKinds = { none: 0, clusterKey: 1, keyring: 2 } as const;

/**
 * The kind of fingerprints that the present state creates. The kind of a session is determined when it is opened, and never
 * changes.
 */
export function fingerprintKindOf({ identity, seals }: Pick<StateCaches, 'identity' | 'seals'>): number {
  if (identity === null || identity.featureLevel < fingerprintLevel) return fingerprintKinds.none;
  return seals ? fingerprintKinds.keyring : fingerprintKinds.clusterKey;
}

/** The fingerprint of a command. A session uses it to distinguish a retry from a different command with the same sequence. */
export function fingerprintOf({ namespace, body }: Command, caches: Pick<StateCaches, 'identity' | 'seals'>): Fingerprint {
  const kind = fingerprintKindOf(caches);
  if (kind === fingerprintKinds.none || body.kind !== 'write') return { kind, value: 0 };
  return { kind, value: fingerprintOfWrite(namespace, body, caches.seals) };
}

/**
 * A 32-bit fingerprint of the request, or 0 if the body does not determine one.
 *
 * A member prepares each retry again from its present state. Refusing a retry would be worse than missing a reused sequence, so
 * the fingerprint contains only data that does not depend on the state or the member. If you change how the API prepares writes,
 * keep this value or add a feature level.
 */
function fingerprintOfWrite(namespace: string, { conditions, operations }: WriteBody, seals: boolean): number {
  if (!conditions.every(isComparable)) return 0;
  for (const operation of operations) for (const input of inputsOf(operation)) if (!isStableInput(input, seals)) return 0;
  return new Mix().text(namespace).each(conditions, mixCondition).each(operations, mixOperation).value;
}

/** `variable-equals` depends on the state. Members without the present state or without keys propose it. */
function isComparable({ kind }: Condition): boolean {
  return kind !== 'variable-equals';
}

function inputsOf(operation: Operation): readonly VariableInput[] {
  return 'variables' in operation && operation.kind !== 'unset' ? operation.variables : [];
}

/** Whether the input is the same in each retry of a request. */
function isStableInput({ value, secret, hash, facts, references }: VariableInput, seals: boolean): boolean {
  // The proposer looked up in the state whether the variable is secret.
  if (secret === null && facts === null && references === undefined) return false;
  // The proposer copied the value from the state.
  if (facts?.isKept) return false;
  // The proposer did not know the keyring yet and used another key for the hash.
  if (seals && hash !== null && value?.kind === 'plain') return false;
  return hash !== null || value?.kind !== 'sealed';
}

function mixCondition(mix: Mix, condition: Condition): void {
  mix.text(condition.kind).text(condition.environment);
  if ('variable' in condition) mix.text(condition.variable);
  if ('revision' in condition) mix.number(condition.revision);
  // `unchangedSince` depends on the state, so it is not included.
  if (condition.kind === 'variable-has-text') mix.bytes(condition.hash);
}

function mixOperation(mix: Mix, operation: Operation): void {
  mix.text(operation.kind).text(operation.environment);
  switch (operation.kind) {
    case 'create':
      mix.each(operation.labels, mixLabel);
      mix.bytes(operation.description);
      mix.each(operation.variables, mixInput);
      return;
    case 'set':
    case 'replace':
      mix.number(operation.createIfAbsent ? 1 : 0);
      mix.each(operation.variables, mixInput);
      return;
    case 'unset':
      mix.each(operation.variables, mixText);
      return;
    case 'label':
      mix.each(operation.set, mixLabel);
      mix.each(operation.remove, mixText);
      return;
    case 'describe':
      mix.bytes(operation.description);
      return;
    case 'delete':
      return;
    case 'set-parents':
      for (const parent of operation.parents) mix.text(parent);
      return;
    case 'link-grants':
      mix.each(operation.give, (_, { scope, variables }) => mix.text(scope).each(variables, mixText));
      mix.each(operation.revoke, mixText).number(Number(operation.replaces));
      return;
    case 'restore':
      mix.number(operation.revision);
      return;
    default:
      unreachable(operation);
  }
}

/** A guess depends on the state and on the version of the member, so it is not included. */
function mixInput(mix: Mix, { name, value, secret, hash, type, comment, references, expireMs }: VariableInput): void {
  if (references !== undefined || expireMs !== undefined) mix.text(JSON.stringify([references, expireMs]));
  mix.text(name).number(secret === null ? 0 : secret ? 1 : 2);
  // A member that has not applied the new feature level yet adds the present type of a secret.
  if (secret !== true) mix.text(type ?? '');
  mix.optional(comment);
  // Each retry encrypts the value differently, but the hash is the same.
  mix.optional(hash ?? (value?.kind === 'plain' ? value.bytes : null));
}

function mixLabel(mix: Mix, { key, value }: Label): void {
  mix.text(key).text(value);
}

function mixText(mix: Mix, text: string): void {
  mix.text(text);
}

/**
 * A multiplicative hash. It finds mistakes of clients, not attacks, and must be fast because each write of a session needs it.
 */
class Mix {
  #state = 0;

  /** Never 0, because 0 means that there is no fingerprint. */
  get value(): number {
    return this.#state >>> 0 || 1;
  }

  /** Adds items in any order. A client can build each retry from a map without a fixed order. */
  each<T>(items: readonly T[], mixItem: (mix: Mix, item: T) => void): this {
    const before = this.#state;
    let sum = 0;
    for (const item of items) {
      this.#state = before;
      mixItem(this, item);
      sum = (sum + scattered(this.#state)) | 0;
    }
    this.#state = before;
    this.#word(items.length);
    this.#word(sum);
    return this;
  }

  /** Adds an integer from 0 to 2^53 − 1. */
  number(value: number): this {
    this.#word(value | 0);
    this.#word(Math.floor(value / 2 ** 32));
    return this;
  }

  text(text: string): this {
    let state = mixed(this.#state, text.length);
    for (let at = 0; at < text.length; at++) state = mixed(state, text.charCodeAt(at));
    this.#state = state;
    return this;
  }

  bytes(bytes: Uint8Array): this {
    const { length } = bytes;
    const words = wordsOf(bytes);
    let state = mixed(this.#state, length);
    let at = 0;
    // Four bytes at a time, because a value can have a megabyte.
    for (; at + 4 <= length; at += 4) state = mixed(state, words.getInt32(at, true));
    for (; at < length; at++) state = mixed(state, bytes[at]!);
    this.#state = state;
    return this;
  }

  optional(bytes: Uint8Array | null): this {
    this.#word(bytes === null ? 0 : 1);
    return bytes === null ? this : this.bytes(bytes);
  }

  #word(word: number): void {
    this.#state = mixed(this.#state, word);
  }
}

/** The factor is 2^32 divided by the golden ratio, made odd. The shift moves high bits down, which a multiplication cannot do. */
function mixed(state: number, word: number): number {
  const product = Math.imul(state ^ word, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

/**
 * Distributes each bit over all others, like the last step of MurmurHash3. Without it, two variables that swap their values could
 * have the same sum.
 */
function scattered(state: number): number {
  let bits = Math.imul(state ^ (state >>> 16), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  return bits ^ (bits >>> 16);
}
