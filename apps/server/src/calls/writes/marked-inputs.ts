import type { KeyObject } from 'node:crypto';

import type { Condition, VariableInput } from '@env-cli/environments';
import { encodeUtf8 } from '@env-cli/support';
import type { VariableUpdate } from '@env-cli/wire';

import { invalid } from '../errors/refusal.ts';
import { type SecretMarks, unmarked, WriteSecretMarks } from '../requests/secret-marks.ts';
import { commonInputOf, type VariableInputs } from '../requests/variable-inputs.ts';
import { keyedHash } from '../secrets/keyed-hash.ts';
import type { KnownVariables } from './undeclared-inputs.ts';

/**
 * Decides before the proposal whether a variable is secret. Only members without keys use it.
 *
 * If the secret mark changes before the write is applied, apply refuses the write.
 */
export class MarkedInputs implements VariableInputs {
  readonly #before: SecretMarks;
  readonly #marks: WriteSecretMarks;
  readonly #hashKey: KeyObject;

  /** `operations` is the number of operations in the write. */
  constructor(known: KnownVariables, hashKey: KeyObject, operations: number) {
    this.#before = {
      of: (environment, variable) => {
        const present = known.of(environment, variable);
        return present === null ? unmarked : { secret: present.secret, type: present.type };
      },
    };
    this.#marks = new WriteSecretMarks(this.#before, operations);
    this.#hashKey = hashKey;
  }

  input(environment: string, update: VariableUpdate, field: string): VariableInput {
    const common = commonInputOf(update, field);
    const { name } = update;
    const isUnknown = this.#marks.isUnknown(environment, name);
    if (common.secret === null && isUnknown) {
      throw invalid(`${field}.secret`, 'is required for a variable of an environment that an earlier operation restores');
    }
    const before = isUnknown ? unmarked : this.#marks.of(environment, name);
    const secret = common.secret ?? before.secret;
    // Apply cannot check the type of an encrypted value. The value is checked here, and the write names the type that was used.
    if (secret && common.type === null && isUnknown) {
      throw invalid(`${field}.type`, 'is required for a secret of an environment that an earlier operation restores');
    }
    const type = secret ? (common.type ?? before.type ?? 'none') : common.type;
    this.#marks.mark(environment, name, { secret, type: type === null ? before.type : type === 'none' ? null : type });
    return { ...common, type, hash: secret ? keyedHash(this.#hashKey, common.value.bytes) : null, facts: null };
  }

  /**
   * The log must not contain the value of a secret, so the condition contains only its hash. For a missing variable it contains
   * neither.
   */
  hasValue(environment: string, variable: string, text: string): Condition {
    const value = encodeUtf8(text);
    const mark = this.#before.of(environment, variable);
    return {
      kind: 'variable-equals',
      environment,
      variable,
      value: mark === unmarked || mark.secret ? null : value,
      hash: mark.secret ? keyedHash(this.#hashKey, value) : null,
    };
  }

  unset(environment: string, variables: readonly string[]): void {
    for (const name of variables) this.#marks.mark(environment, name, unmarked);
  }

  keepOnly(environment: string, variables: readonly string[]): void {
    const retained = variables.map((name) => ({ name, mark: this.#marks.of(environment, name) }));
    this.#marks.empty(environment);
    for (const { name, mark } of retained) this.#marks.mark(environment, name, mark);
  }

  restored(environment: string): void {
    this.#marks.restore(environment);
  }
}
