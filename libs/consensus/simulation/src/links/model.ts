import { isDeepStrictEqual } from 'node:util';

import { linkLimits, type SchemaPolicy } from '@env-cli/environments';

import { type Draft, draftOf, edited, type Version, withOverrideMarks, type Write } from './model-draft.ts';
import { type Content, type Definitions, ModelResolution } from './model-resolution.ts';
import { addsViolation } from './model-schema.ts';

export interface ModelEnvironment extends Version {
  readonly isFrozen: boolean;
  /** The sources of the content. */
  readonly sources: ReadonlySet<string>;
  /** The sources in the index. Those of a failed attempt depend on the order of the resolution, so the model only bounds them. */
  readonly indexed: readonly string[];
}

/** What the model expects of a write. */
export interface Verdict {
  readonly mustRefuse: boolean;
  /** The possible codes. Unless dependents can be pending, this is empty for a write that need not be refused. */
  readonly refusals: readonly string[];
  readonly definitions: Definitions;
  /** The environments that the write itself resolves or deletes. */
  readonly resolved: ReadonlyMap<string, Draft | null>;
  readonly canBePending: boolean;
}

/** The expected environments and policies of one namespace, with their past. */
export class Model {
  environments: ReadonlyMap<string, ModelEnvironment> = new Map();
  readonly policies = new Map<string, SchemaPolicy>();
  /** By revision, from the compacted one on. */
  readonly past = new Map<number, ReadonlyMap<string, Version>>();
  revision = 0;
  isFull = false;
  /** The number of dependents that certainly fit into the rows of a command. */
  reach: number = linkLimits.dependentsMax;

  get definitions(): Definitions {
    return new Map([...this.environments].map(([name, { definition }]) => [name, definition]));
  }

  attempt(definitions: Definitions, name: string, before: Content | null, staysFrozen = false): ModelResolution {
    const resolution = new ModelResolution(definitions, name, staysFrozen ? before : null);
    const { failures, content } = resolution;
    for (const policy of this.policies.values())
      if (failures.size === 0 && addsViolation(policy, name, before, content)) failures.add('schema-violation');
    return resolution;
  }

  judge(write: Write): Verdict {
    const definitions = new Map(this.definitions);
    const resolved = new Map<string, Draft | null>();
    const refused = (refusals: string[]): Verdict => ({ mustRefuse: true, refusals, definitions, resolved, canBePending: false });
    const drafts = this.#draftsOf(write);
    if (typeof drafts === 'string') return refused([drafts]);
    for (const [name, draft] of drafts) {
      if (draft === null) definitions.delete(name);
      else definitions.set(name, { own: draft.own, parents: draft.parents, grants: draft.grants });
      if (write.edits.some(({ kind, environment }) => environment === name && kind !== 'link-grants')) resolved.set(name, draft);
    }
    const own = [...resolved].flatMap(([name, draft]) => (draft ? this.#refusalsOf(definitions, name, draft) : []));
    const dependents = this.#judgeDependents(write, { definitions, resolved });
    if (own.length === 0) return { definitions, resolved, ...dependents };
    // Members cannot match an encrypted value without its check. Meanwhile, they can already find too many dependents.
    const canBeUnseen = own.every((code) => code === 'schema-violation') && this.#violatesOnlyPatterns(definitions, resolved);
    return refused([...own, ...dependents.refusals.filter((code) => canBeUnseen && code === 'too-many-dependents')]);
  }

  #violatesOnlyPatterns(definitions: Definitions, resolved: Verdict['resolved']): boolean {
    const withoutPatterns = [...this.policies.values()].map((policy) => ({
      ...policy,
      variables: policy.variables.map((rule) => ({ ...rule, pattern: '' })),
    }));
    return [...resolved].every(([name, draft]) => {
      if (draft === null) return true;
      const { content } = new ModelResolution(definitions, name);
      return !withoutPatterns.some((policy) => addsViolation(policy, name, draft.before, content));
    });
  }

  /** A frozen environment accepts a write that keeps its parents, and needs no further value of a source. */
  #refusalsOf(definitions: Definitions, name: string, { before, parents }: Draft): string[] {
    const failures = [...this.attempt(definitions, name, before).failures];
    const present = before && this.environments.get(name)!;
    if (failures.length === 0 || !present?.isFrozen || present.definition.parents.join() !== parents.join()) return failures;
    const kept = [...this.attempt(definitions, name, before, true).failures];
    return kept.length === 0 ? [] : [...failures, ...kept.filter((code) => code === 'schema-violation')];
  }

  #draftsOf({ edits }: Write): Map<string, Draft | null> | string {
    const grows = edits.some((edit) => ('give' in edit ? edit.give.length > 0 : edit.kind !== 'unset' && edit.kind !== 'delete'));
    if (this.isFull && grows) return 'no-space';
    const drafts = new Map<string, Draft | null>();
    const read = (name: string): Draft | null => {
      const present = this.environments.get(name);
      return (drafts.has(name) ? drafts.get(name) : present && draftOf(present)) ?? null;
    };
    for (const edit of edits) {
      const name = edit.environment;
      const draft = edited(read(name), edit, (revision) =>
        this.past.has(revision) ? (this.past.get(revision)!.get(name) ?? 'not-found') : 'compacted',
      );
      if (typeof draft === 'string') return draft;
      drafts.set(name, draft);
    }
    for (const [name, draft] of drafts)
      drafts.set(name, draft && withOverrideMarks(draft, this.environments.get(name)?.content, read));
    return drafts;
  }

  #judgeDependents(
    { edits, freezes, isAtomic }: Write,
    { definitions, resolved }: Pick<Verdict, 'definitions' | 'resolved'>,
  ): Omit<Verdict, 'definitions' | 'resolved'> {
    const dependentsOf = (sources: readonly string[]): string[] =>
      [...this.environments]
        .filter(([name, { indexed }]) => !resolved.has(name) && indexed.some((source) => sources.includes(source)))
        .map(([name]) => name)
        .toSorted();
    const named = edits.map(({ environment }) => environment);
    const changed = named.filter((name) => {
      const versions = [this.environments.get(name)?.definition, definitions.get(name)];
      return versions.some((each) => each?.grants.size) && !isDeepStrictEqual(versions[0], versions[1]);
    });
    const [dependents, affected] = [dependentsOf(named), dependentsOf(changed)];
    const canBePending = dependents.length > this.reach;
    const refusals = isAtomic && canBePending ? ['too-many-dependents'] : [];
    let mustRefuse = isAtomic && affected.length > linkLimits.dependentsMax;
    // A write that changes only link grants freezes without the option.
    for (const [at, name] of freezes || resolved.size === 0 ? [] : dependents.entries()) {
      const { isFrozen, content } = this.environments.get(name)!;
      const failures = isFrozen ? [] : [...this.attempt(definitions, name, content).failures];
      refusals.push(...failures);
      mustRefuse ||= failures.length > 0 && at < this.reach && affected.includes(name);
    }
    return { mustRefuse, refusals, canBePending };
  }
}
