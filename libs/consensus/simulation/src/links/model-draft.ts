import type { Operation } from '@env-cli/environments';
import { unreachable } from '@env-cli/support';

import { type Content, type Definition, isLinked, type Own } from './model-resolution.ts';

/** A variable as a client sends it. Null keeps the value or the secret mark. */
export interface Update {
  readonly name: string;
  readonly text: string | null;
  readonly isTemplate: boolean;
  readonly secret: boolean | null;
}

export type Edit =
  | Extract<Operation, { readonly kind: 'unset' | 'set-parents' | 'link-grants' | 'delete' | 'restore' | 'describe' }>
  | {
      readonly kind: 'set' | 'replace';
      readonly environment: string;
      readonly updates: readonly Update[];
      readonly isDefinition?: true;
    };

export interface Write {
  readonly edits: readonly Edit[];
  readonly freezes: boolean;
  readonly isAtomic: boolean;
}

export interface Version {
  readonly definition: Definition;
  readonly content: Content;
}

/** An environment between the operations of a write. */
export interface Draft extends Definition {
  /** The secret marks of the own variables, and of those that were inherited before the write. */
  readonly marks: ReadonlyMap<string, boolean>;
  /** The variables that the write sets without a statement on their mark. */
  readonly undeclared: ReadonlySet<string>;
  /** The content before the write. Null if the write creates the environment. */
  readonly before: Content | null;
}

const created: Draft = { own: new Map(), parents: [], grants: new Map(), marks: new Map(), undeclared: new Set(), before: null };

export function draftOf({ definition, content }: Version): Draft {
  return { ...created, ...definition, marks: new Map([...content].map(([name, { secret }]) => [name, secret])), before: content };
}

/** The draft after an operation, or the code of the refusal. Null is a missing environment. */
export function edited(
  draft: Draft | null,
  edit: Edit,
  versionAt: (revision: number) => Version | string,
): Draft | null | string {
  if ('updates' in edit) return updated(draft ?? created, edit);
  if (edit.kind === 'restore') {
    const past = versionAt(edit.revision);
    return typeof past === 'string' ? past : restored(draft ?? created, past);
  }
  if (draft === null) return 'not-found';
  switch (edit.kind) {
    case 'unset':
      if (edit.variables.some((name) => draft.marks.has(name) && !draft.own.has(name))) return 'inherited';
      return { ...draft, own: without(draft.own, edit.variables), marks: without(draft.marks, edit.variables) };
    case 'set-parents':
      return { ...draft, parents: edit.parents };
    case 'link-grants': {
      const grants = without(edit.replaces ? created.grants : draft.grants, edit.revoke);
      for (const { scope, variables } of edit.give) grants.set(scope, variables);
      return { ...draft, grants };
    }
    case 'describe':
      return draft;
    case 'delete':
      return null;
    default:
      return unreachable(edit);
  }
}

/** An own variable that was no secret gets the present mark of its name, unless that comes from the parts of a template. */
function restored(present: Draft, past: Version): Draft | string {
  const draft = draftOf(past);
  const [own, marks] = [new Map(draft.own), new Map(draft.marks)];
  for (const [name, variable] of draft.own) {
    const hasMark = present.marks.has(name) && (present.own.get(name) ?? present.before?.get(name)?.own)?.secret;
    if (!hasMark || draft.marks.get(name)) continue;
    if (variable.form === 'plain') return 'restore-unmarks';
    own.set(name, { ...variable, secret: true });
    marks.set(name, true);
  }
  return { ...draft, own, marks, grants: present.grants, before: present.before };
}

function updated(draft: Draft, { kind, updates, isDefinition }: Edit & { readonly kind: 'set' | 'replace' }): Draft | string {
  if (kind === 'replace' && !isDefinition && isLinked(draft)) return 'definition-required';
  const kept = kind === 'set' ? draft : created;
  const [own, marks, undeclared] = [new Map(kept.own), new Map(kept.marks), new Set(kept.undeclared)];
  for (const { name, text, isTemplate, secret } of updates) {
    const present = draft.own.get(name);
    if (text === null && present === undefined) return draft.marks.has(name) ? 'inherited' : 'invalid';
    // An own template that is written again does not take the mark of its former parts.
    const mark = secret ?? (isTemplate ? present?.secret : null) ?? draft.marks.get(name) ?? false;
    const form = isTemplate ? 'template' : secret === false ? 'plain' : 'sealed';
    const variable: Own = text === null ? present! : { text, form, secret: mark };
    own.set(name, variable);
    marks.set(name, variable.secret);
    if (text !== null && secret === null) undeclared.add(name);
    else undeclared.delete(name);
  }
  return { ...draft, own, marks, undeclared };
}

/** A variable that is new in its row takes the mark that its nearest ancestor shows for the name. */
export function withOverrideMarks(draft: Draft, stored: Content | undefined, read: (name: string) => Draft | null): Draft {
  const ancestors = new Map<string, Draft | null>();
  const visit = (name: string): void => {
    if (ancestors.has(name)) return;
    ancestors.set(name, read(name));
    for (const parent of ancestors.get(name)?.parents.toReversed() ?? []) visit(parent);
  };
  for (const parent of draft.parents.toReversed()) visit(parent);
  const [own, marks] = [new Map(draft.own), new Map(draft.marks)];
  for (const [name, variable] of draft.own) {
    const isSecret = [...ancestors.values()].find((ancestor) => ancestor?.marks.has(name))?.marks.get(name);
    if (!isSecret || !draft.undeclared.has(name) || stored?.has(name)) continue;
    own.set(name, { ...variable, secret: true });
    marks.set(name, true);
  }
  return { ...draft, own, marks };
}

function without<T>(map: ReadonlyMap<string, T>, keys: readonly string[]): Map<string, T> {
  return new Map([...map].filter(([key]) => !keys.includes(key)));
}
