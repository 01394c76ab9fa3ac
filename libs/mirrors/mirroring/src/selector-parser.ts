import { isLabelKey, isLabelValue } from '@env-cli/keyspace';

import type { LabelRequirement, LabelSelector } from './selector.ts';

/** Maximum length of a selector in characters. */
export const selectorLengthMax = 4096;

/** A selector, or the first error in it. `position` counts characters from 0. */
export type ParsedSelector =
  | { readonly kind: 'selector'; readonly selector: LabelSelector }
  | { readonly kind: 'error'; readonly position: number; readonly problem: string };

/**
 * Parses a label selector in the syntax of Kubernetes: requirements, separated by commas. A requirement is `k=v`, `k==v`, `k!=v`,
 * `k`, `!k`, `k in (a,b)` or `k notin (a,b)`. Spaces are ignored. An empty selector has no requirements.
 */
export function parseLabelSelector(source: string): ParsedSelector {
  if (source.length > selectorLengthMax) {
    return { kind: 'error', position: selectorLengthMax, problem: `a selector has at most ${selectorLengthMax} characters` };
  }
  if (source.trim() === '') return { kind: 'selector', selector: [] };
  try {
    return { kind: 'selector', selector: new SelectorReader(source).requirements() };
  } catch (problem) {
    if (problem instanceof SelectorProblem) return { kind: 'error', position: problem.position, problem: problem.message };
    throw problem;
  }
}

class SelectorProblem extends Error {
  readonly position: number;

  constructor(position: number, problem: string) {
    super(problem);
    this.position = position;
  }
}

const word = /[A-Za-z0-9._/-]+/y;
const spaces = /\s*/y;

class SelectorReader {
  readonly #source: string;
  #at = 0;

  constructor(source: string) {
    this.#source = source;
  }

  requirements(): LabelRequirement[] {
    const requirements = [this.#requirement()];
    while (this.#take(',')) requirements.push(this.#requirement());
    if (this.#at < this.#source.length) {
      throw new SelectorProblem(
        this.#at,
        'expected a comma or the end. Valid requirements are k=v, k!=v, k, !k, k in (a,b) and k notin (a,b)',
      );
    }
    return requirements;
  }

  #requirement(): LabelRequirement {
    if (this.#take('!')) return { kind: 'has-not', key: this.#key() };
    const key = this.#key();
    if (this.#take('!=')) return { kind: 'not-in', key, values: [this.#value()] };
    if (this.#take('==') || this.#take('=')) return { kind: 'in', key, values: [this.#value()] };
    const start = this.#at;
    const operator = this.#word();
    if (operator === 'in') return { kind: 'in', key, values: this.#values() };
    if (operator === 'notin') return { kind: 'not-in', key, values: this.#values() };
    if (operator !== '') throw new SelectorProblem(start, `expected =, !=, in or notin instead of ${operator}`);
    return { kind: 'has', key };
  }

  #key(): string {
    const start = this.#at;
    const key = this.#word();
    if (!isLabelKey(key)) throw new SelectorProblem(start, key === '' ? 'expected a label' : `${key} is not a valid label key`);
    return key;
  }

  #values(): string[] {
    if (!this.#take('(')) throw new SelectorProblem(this.#at, 'expected ( and values, as in k in (a,b)');
    const values = [this.#value()];
    while (this.#take(',')) values.push(this.#value());
    if (!this.#take(')')) throw new SelectorProblem(this.#at, 'expected , or ) after a value');
    return [...new Set(values)].toSorted();
  }

  #value(): string {
    const start = this.#at;
    const value = this.#word();
    if (!isLabelValue(value)) throw new SelectorProblem(start, `${value} is not a valid label value`);
    return value;
  }

  /** Reads letters, digits and `._/-`. Returns an empty string if something else follows. */
  #word(): string {
    word.lastIndex = this.#at;
    const found = word.exec(this.#source)?.[0] ?? '';
    this.#at += found.length;
    this.#passSpaces();
    return found;
  }

  #take(token: string): boolean {
    this.#passSpaces();
    if (!this.#source.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    this.#passSpaces();
    return true;
  }

  #passSpaces(): void {
    spaces.lastIndex = this.#at;
    this.#at += spaces.exec(this.#source)?.[0].length ?? 0;
  }
}
