import { encodeUtf8 } from '@env-cli/support';

import { LineError } from './line-error.ts';

/** The limit of an environment. No option or call changes it, so a longer list need not be read or sent. */
export const variablesMax = 4096;

/** The limit of a request. The cluster checks the smaller limits of a value and of an environment. */
export const requestBytesMax = 4 * 2 ** 20;

export const tooManyVariables = 'there are more than 4,096 variables, the limit for an environment';
export const tooManyBytes = 'the variables have more than 4 MiB, the limit for a request. An environment has at most 2 MiB';

/** What the cluster accepts as the name of a variable. */
export const variablePattern = /^[A-Za-z_][A-Za-z0-9_.-]*$/;

/** Throws a {@link LineError}. It does not contain the name, because that may be a line of a private key without quotes. */
export function assertVariableName(name: string, line: number, place: string): void {
  if (variablePattern.test(name)) return;
  throw new LineError(
    line,
    `${place} is not a valid variable name. A name starts with a letter or _ and contains letters, digits and _ . -`,
  );
}

/** The variables of one environment that a reader has found so far. It stops the reader at the first variable past a limit. */
export class Assignments {
  readonly #found = new Map<string, { readonly value: string; readonly line: number }>();
  #bytes = 0;

  /** Throws a {@link LineError} for a name that occurs twice, for invalid Unicode, and past a limit. */
  add(name: string, value: string, line: number): void {
    const first = this.#found.get(name);
    if (first !== undefined) throw new LineError(line, `${name} is already set in line ${first.line}`);
    if (this.#found.size === variablesMax) throw new LineError(line, tooManyVariables);
    this.#bytes += name.length + (/[\u0080-\uFFFF]/.test(value) ? encodeUtf8(value) : value).length;
    if (this.#bytes > requestBytesMax) throw new LineError(line, tooManyBytes);
    if (/\p{Surrogate}/u.test(value)) throw new LineError(line, `${name} contains half of a surrogate pair`);
    this.#found.set(name, { value, line });
  }

  get variables(): readonly FileVariable[] {
    return [...this.#found].map(([name, found]) => ({ name, ...found }));
  }
}

export interface FileVariable {
  readonly name: string;
  readonly value: string;
  /** Line of the assignment, from 1. */
  readonly line: number;
}

const partsMax = 4096;

/** Joins the parts of a value. `+=` would need 32 bytes for each part, and would not stop at the limit. */
export class ValueBuilder {
  length = 0;
  readonly #line: number;
  #joined = '';
  #parts: string[] = [];

  constructor(line: number) {
    this.#line = line;
  }

  /** Throws a {@link LineError} past the limit. */
  add(part: string): void {
    this.length += part.length;
    if (this.length > requestBytesMax) throw new LineError(this.#line, tooManyBytes);
    if (this.#parts.push(part) < partsMax) return;
    this.#joined = this.text;
    this.#parts = [];
  }

  get text(): string {
    return this.#joined + this.#parts.join('');
  }
}
