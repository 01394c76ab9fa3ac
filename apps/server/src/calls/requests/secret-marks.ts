import type { VariableType } from '@env-cli/keyspace';

/** The properties of a variable that must be known before a new value is encrypted. */
export interface VariableMark {
  readonly secret: boolean;
  readonly type: VariableType | null;
}

/** The secret marks before a write. */
export interface SecretMarks {
  /** Returns the mark of a plain variable without a type if the variable does not exist. */
  of(environment: string, variable: string): VariableMark;
}

/** The mark of a variable that does not exist. */
export const unmarked: VariableMark = { secret: false, type: null };

/** The secret marks during a write. Each operation sees the changes of the previous ones. */
export class WriteSecretMarks implements SecretMarks {
  readonly #before: SecretMarks;
  readonly #isSingle: boolean;
  #marks: Map<string, Map<string, VariableMark>> | null = null;
  /** Environments whose earlier variables were all deleted. */
  #emptied: Set<string> | null = null;
  /** Environments that were restored. The marks of their variables are unknown. */
  #restored: Set<string> | null = null;

  /**
   * `operations` is the number of operations in the write. If there is only one, no marks are recorded, because no later
   * operation needs them.
   */
  constructor(before: SecretMarks, operations: number) {
    this.#before = before;
    this.#isSingle = operations === 1;
  }

  of(environment: string, variable: string): VariableMark {
    return (
      this.#marks?.get(environment)?.get(variable) ??
      (this.#emptied?.has(environment) === true ? unmarked : this.#before.of(environment, variable))
    );
  }

  /** Whether the mark is unknown because an earlier operation restored the environment. */
  isUnknown(environment: string, variable: string): boolean {
    return this.#restored?.has(environment) === true && this.#marks?.get(environment)?.get(variable) === undefined;
  }

  mark(environment: string, variable: string, mark: VariableMark): void {
    if (this.#isSingle) return;
    this.#marks ??= new Map();
    const marks = this.#marks.get(environment) ?? new Map<string, VariableMark>();
    this.#marks.set(environment, marks.set(variable, mark));
  }

  /** Records that the environment was deleted. */
  empty(environment: string): void {
    this.#marks?.delete(environment);
    this.#restored?.delete(environment);
    this.#emptied ??= new Set();
    this.#emptied.add(environment);
  }

  /** Records that the environment was restored to an earlier revision. */
  restore(environment: string): void {
    this.#marks?.delete(environment);
    this.#restored ??= new Set();
    this.#restored.add(environment);
  }
}
