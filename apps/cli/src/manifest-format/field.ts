import { stringOf, stringProblem, type YamlOrigin } from '@env-cli/formats/yaml';
import { isAlias, isMap, isNode, isScalar, isSeq } from 'yaml';

import type { CliError } from '../errors/cli-error.ts';
import { similarWord } from '../arguments/similar-word.ts';
import { refusedAt, type Source } from './manifest.ts';
import { type NameRule, scopeRule } from './name-rules.ts';

/** A node of a YAML document with its place. No message quotes the file, because even a key can be a part of a secret. */
export class Field {
  readonly source: Source;
  readonly #node: unknown;
  /** Such as `spec.variables[2].name`. Empty for the document. */
  readonly #path: string;
  readonly #origin: YamlOrigin;

  constructor(node: unknown, path: string, source: Source, origin: YamlOrigin) {
    this.#node = node;
    this.#path = path;
    this.source = source;
    this.#origin = origin;
  }

  /** Whether nothing follows the key. */
  get isBlank(): boolean {
    const node = this.#node;
    return node === null || (isScalar(node) && node.type === 'PLAIN' && node.source === '');
  }

  get isMapping(): boolean {
    return isMap(this.#node);
  }

  get isEmptyMapping(): boolean {
    return isMap(this.#node) && this.#node.items.length === 0;
  }

  refused(problem: string): CliError {
    return refusedAt(this.source, `${this.#path === '' ? 'the document' : this.#path} ${problem}`);
  }

  optional(key: string): Field | undefined {
    return this.#entries().get(key);
  }

  required(key: string): Field {
    const field = this.optional(key);
    if (field === undefined) throw this.refused(`lacks the field ${key}`);
    return field;
  }

  /** Refuses a mapping with other keys. */
  only(...known: readonly string[]): this {
    for (const [key, { source }] of this.#entries()) {
      if (known.includes(key)) continue;
      const similar = similarWord(key, known);
      const next = similar === null ? `The fields are ${known.join(', ')}` : `A similar field is ${similar}`;
      throw refusedAt(source, `unknown field${this.#path === '' ? '' : ` in ${this.#path}`}. ${next}`);
    }
    return this;
  }

  /** The entries of a mapping whose keys are names. */
  named({ pattern, allowed }: NameRule): readonly (readonly [string, Field])[] {
    const entries = [...this.#entries()];
    const wrong = entries.find(([key]) => !pattern.test(key));
    if (wrong !== undefined) throw refusedAt(wrong[1].source, `a key of ${this.#path} must be ${allowed}`);
    return entries;
  }

  /** The items of a list without duplicates. */
  distinct(read: (item: Field) => string): readonly string[] {
    const values = new Set<string>();
    for (const item of this.items()) {
      const value = read(item);
      if (values.has(value)) throw item.refused('repeats an earlier item. Remove one of them');
      values.add(value);
    }
    return [...values];
  }

  /** A scope as the API takes it. An empty string is refused, because a template with an unset variable writes one. */
  scope(): string {
    return this.string() === '*' ? '' : this.name(scopeRule);
  }

  items(): readonly Field[] {
    if (!isSeq(this.#node)) throw this.#notA('a list. An empty list is []');
    return this.#node.items.map((item, at) => this.#child(item, `${this.#path}[${at}]`, item));
  }

  /** The string that the file shows: `1.10` is not a number. */
  string(): string {
    if (this.isBlank) throw this.refused("is blank. Write '' for an empty value, and quote a value that starts with #, & or !");
    if (!isScalar(this.#node)) throw this.#notA('a string. Quote a value that starts with { or [');
    const problem = stringProblem(this.#node, this.#origin.source);
    if (problem !== null) throw this.refused(problem);
    const value = stringOf(this.#node);
    if (/[\0\p{Surrogate}]/u.test(value)) throw this.refused('contains a zero byte or half of a surrogate pair');
    return value;
  }

  name({ pattern, allowed }: NameRule): string {
    const name = this.string();
    if (!pattern.test(name)) throw this.refused(`must be ${allowed}`);
    return name;
  }

  oneOf<Choice extends string>(...choices: readonly Choice[]): Choice {
    const choice = choices.find((each) => each === this.string());
    if (choice === undefined) throw this.refused(`must be ${choices.length > 1 ? 'one of ' : ''}${choices.join(', ')}`);
    return choice;
  }

  /** Accepts the words of YAML 1.1, as kubectl does. */
  boolean(): boolean {
    if (/^(?:true|yes|on)$/i.test(this.string())) return true;
    if (/^(?:false|no|off)$/i.test(this.string())) return false;
    throw this.refused('must be true or false');
  }

  #entries(): ReadonlyMap<string, Field> {
    if (!isMap(this.#node)) throw this.#notA('a mapping of names to values');
    return new Map(
      this.#node.items.map(({ key, value }) => {
        const name = isScalar(key) ? stringOf(key) : '';
        return [name, this.#child(value, this.#path === '' ? name : `${this.#path}.${name}`, key)];
      }),
    );
  }

  #child(node: unknown, path: string, start: unknown): Field {
    const offset = isNode(start) ? start.range?.[0] : undefined;
    const source = offset === undefined ? this.source : { ...this.source, line: this.#origin.lineAt(offset) };
    return new Field(node, path, source, this.#origin);
  }

  #notA(expected: string): CliError {
    return this.refused(
      isAlias(this.#node) ? 'is an alias. Repeat the content, or quote a value that starts with *' : `must be ${expected}`,
    );
  }
}
