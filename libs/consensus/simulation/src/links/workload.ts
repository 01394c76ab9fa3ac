import type { CommandBody, SchemaPolicy } from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import type { Random } from '../random.ts';
import type { Edit, Update, Write } from './model-draft.ts';
import type { Model } from './model.ts';

/** Few names and values, so that random writes meet each other. */
export const bases = ['base/a', 'base/b', 'base/c'] as const;
const variables = ['A', 'B', 'C', 'D'];
const texts = ['1', '2', 'x', '', 'é/@ x', '${A}', '$${'];
const patterns = ['', '', '[^x]*', '[^1]*', '[^2%]*'];
/** Most random writes are refused. A client tries this often to find another one. */
const drawsMax = 4;

/** Draws writes and schemas. */
export class Workload {
  readonly random: Random;
  readonly #model: Model;
  readonly #children: readonly string[];

  constructor(random: Random, model: Model, children: readonly string[]) {
    this.random = random;
    this.#model = model;
    this.#children = children;
  }

  environment(): string {
    return this.random.pick(this.random.chance(0.55) ? bases : this.#children);
  }

  write(): Write {
    const { random } = this;
    for (let left = random.between(1, drawsMax); ; left--) {
      const first = this.environment();
      const edits = Array.from({ length: random.pick([1, 1, 1, 2, 3, 4]) }, (_, at) =>
        this.#edit(random.chance(0.5) ? first : this.environment(), at === 0),
      );
      const write = { edits, freezes: random.chance(0.25), isAtomic: random.chance(0.1) };
      if (left === 1 || !this.#model.judge(write).mustRefuse) return write;
    }
  }

  /** A write to an environment without links. */
  flatWrite(): Write {
    return writeOf(setOf('app/1/flat', this.random.pick(variables), this.random.pick(texts)));
  }

  revocation(): Write {
    return writeOf({ kind: 'link-grants', environment: this.random.pick(bases), give: [], revoke: [], replaces: true });
  }

  policy(): CommandBody {
    const { random } = this;
    const name = random.pick(['first', 'second']);
    const rules = this.#some(variables, 0.75).map((variable) => ({
      ...unconstrained,
      name: variable,
      required: random.chance(0.2),
      secret: random.chance(0.1),
      pattern: random.pick(patterns),
    }));
    const partial = this.#some(['base/'], 0.5);
    const policy: SchemaPolicy = {
      kind: 'schema',
      name,
      scope: this.#scope(),
      partial,
      closed: random.chance(0.2),
      variables: rules,
    };
    const scopeBefore = this.#model.policies.get(name)?.scope ?? null;
    return { kind: 'set-policy', name, policy: scopeBefore !== null && random.chance(0.4) ? null : policy, scopeBefore };
  }

  #edit(environment: string, isFirst: boolean): Edit {
    const { random } = this;
    const share = random.below(100);
    if (share < 42) return { kind: 'set', environment, updates: this.#updates(environment) };
    if (share < 47) {
      const isDefinition = !isFirst || random.chance(0.6);
      return { kind: 'replace', environment, updates: this.#updates(environment), ...(isDefinition && { isDefinition }) };
    }
    if (share < 57) return { kind: 'unset', environment, variables: [random.pick(variables)] };
    if (share < 71) {
      const parents = new Set(Array.from({ length: random.below(4) }, () => this.environment()));
      return { kind: 'set-parents', environment, parents: [...parents] };
    }
    if (share < 80) return grantOf(environment);
    if (share < 86) {
      const give = [{ scope: this.#scope(), variables: this.#some(variables, random.pick([0, 0.6])) }];
      return { kind: 'link-grants', environment, give, revoke: [], replaces: random.chance(0.3) };
    }
    if (share < 88) return { kind: 'link-grants', environment, give: [], revoke: [this.#scope()], replaces: false };
    if (share < 91) return { kind: 'delete', environment };
    if (share < 93) return { kind: 'describe', environment, description: encodeUtf8(random.pick(texts)) };
    return { kind: 'restore', environment, revision: toRevision(random.between(1, this.#model.revision)) };
  }

  #updates(environment: string): Update[] {
    const { random } = this;
    return [...new Set([random.pick(variables), ...this.#some(variables, 0.15)])].map((name) => {
      const secret = random.pick([true, false, false, null, null]);
      if (random.chance(0.4)) return { name, secret, isTemplate: true, text: this.#template() };
      const present = this.#model.environments.get(environment)?.content.get(name)?.text ?? null;
      return { name, secret, isTemplate: false, text: random.pick([...texts, present, present, null]) };
    });
  }

  #template(): string {
    const { random } = this;
    const references = Array.from({ length: random.pick([0, 1, 1, 1, 2]) }, () => {
      const source = random.chance(0.6) ? `${this.environment()}:` : '';
      return `\${${source}${random.pick(variables)}${random.pick(['', '', '|url'])}}`;
    });
    return random.pick(['', '', 'é', '$${A}']) + references.join(':');
  }

  #scope(): string {
    return this.random.pick(['', '', 'app/', 'app/', 'app/1/', 'base/', this.environment()]);
  }

  #some(all: readonly string[], share: number): string[] {
    return all.filter(() => this.random.chance(share));
  }
}

export const unconstrained = { type: null, min: '', max: '', allowed: [], local: false, maxAgeMs: 0, description: '' } as const;

export function writeOf(...edits: readonly Edit[]): Write {
  return { edits, freezes: false, isAtomic: false };
}

export function setOf(environment: string, name: string, text: string, parts: Partial<Update> = {}): Edit {
  return { kind: 'set', environment, updates: [{ name, text, isTemplate: false, secret: false, ...parts }] };
}

/** Grants all variables to all environments. */
export function grantOf(environment: string): Edit {
  return { kind: 'link-grants', environment, give: [{ scope: '', variables: [] }], revoke: [], replaces: false };
}
