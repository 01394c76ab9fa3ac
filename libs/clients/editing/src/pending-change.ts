/** A variable in a masked read. */
export interface SeenVariable {
  /** Absent for a secret. */
  readonly value?: string | undefined;
  readonly secret: boolean;
  readonly valueBytes: bigint;
  readonly valueHash: string;
  readonly type: number;
  readonly comment: string;
  readonly modifyRevision: bigint;
  /** The ancestor that defines an inherited variable. */
  readonly origin?: string | undefined;
  /** `secret` is the own mark of the template. The variable is also secret if one of its parts is. */
  readonly template?: { readonly text?: string | undefined; readonly secret: boolean } | undefined;
  readonly expireTime?: { readonly seconds: bigint } | undefined;
  /** Only in an earlier revision. */
  readonly redacted?: boolean;
}

export interface SeenEnvironment {
  readonly name: string;
  /** 0 if the environment does not exist. */
  readonly modifyRevision: bigint;
  /** The other region whose revisions the read had, or empty. */
  readonly home: string;
  readonly variables: ReadonlyMap<string, SeenVariable>;
}

/** The properties that a user has touched. All others stay as they are in the cluster. */
export interface Edit {
  readonly value?: string;
  /** In place of `value`. */
  readonly template?: string;
  /** Since 1970. 0 removes the expiry. */
  readonly expireSeconds?: bigint;
  readonly secret?: boolean;
  readonly type?: number;
  readonly comment?: string;
}

/** What the user saw at the start of an edit. The condition of the write comes from here, and never from a later read. */
export interface EditStart {
  readonly environment: string;
  readonly name: string;
  readonly base: SeenVariable | undefined;
  readonly createsEnvironment: boolean;
  readonly home: string;
}

export interface PendingChange extends EditStart {
  /** Null deletes the variable. */
  readonly edit: Edit | null;
}

/** By {@link keyOf}. */
export type PendingChanges = ReadonlyMap<string, PendingChange>;

export function keyOf({ environment, name }: Pick<EditStart, 'environment' | 'name'>): string {
  return `${environment} ${name}`;
}

export function startOf(seen: SeenEnvironment, name: string): EditStart {
  const { home, modifyRevision } = seen;
  return { environment: seen.name, name, base: seen.variables.get(name), createsEnvironment: modifyRevision === 0n, home };
}

type Edited = Pick<PendingChange, 'base' | 'edit'>;

export function isOwn(variable: SeenVariable | undefined): boolean {
  return variable !== undefined && variable.origin === undefined;
}

export function isDerived(variable: SeenVariable | undefined): boolean {
  return (variable?.origin ?? variable?.template) !== undefined;
}

/** Whether the edit has a value or a template, and not only properties. */
export function hasContent(edit: Edit | null | undefined): boolean {
  return (edit?.value ?? edit?.template) !== undefined;
}

/** The edit that repeats the definition of a variable. Empty if it is masked. It is never the result of a template. */
export function contentOf({ value, template }: SeenVariable): Edit {
  if (template === undefined) return value === undefined ? {} : { value };
  return template.text === undefined ? {} : { template: template.text };
}

export function isTemplateAfter({ base, edit }: Edited): boolean {
  return edit?.value === undefined && (edit?.template ?? base?.template) !== undefined;
}

/** The mark that stays unless the user touches it. Only an own template that stays a template is not marked by a secret part. */
export function keptMark({ base, edit }: Edited): boolean | undefined {
  return (edit?.value === undefined && isOwn(base) ? base?.template?.secret : undefined) ?? base?.secret;
}

/** A new variable is a secret until the user unmarks it. For a template, this is its own mark. */
export function isSecretAfter(change: Edited): boolean {
  return change.edit?.secret ?? keptMark(change) ?? true;
}

/** A value and a template replace each other. */
export function merged(earlier: Edit | null | undefined, later: Edit): Edit {
  const { value: _value, template: _template, ...properties } = earlier ?? {};
  return { ...(hasContent(later) ? properties : earlier), ...later };
}

/** Adds edits. A further edit of a variable keeps the start of the first one. An edit without an effect removes the change. */
export function withEdits(pending: PendingChanges, edits: readonly PendingChange[]): PendingChanges {
  const next = new Map(pending);
  for (const change of edits) {
    const key = keyOf(change);
    const earlier = next.get(key);
    const start = earlier ?? change;
    // After another write, even the original value is a change.
    const stored = change.base?.modifyRevision === start.base?.modifyRevision ? start.base : undefined;
    const edit = change.edit && withoutUnchanged(merged(earlier?.edit, change.edit), stored);
    const hasEffect = isOwn(start.base) ? edit === null || Object.keys(edit).length > 0 : hasContent(edit);
    if (hasEffect) next.set(key, { ...start, edit });
    else next.delete(key);
  }
  return next;
}

function withoutUnchanged(edit: Edit, base: SeenVariable | undefined): Edit {
  if (base === undefined) return edit;
  // An override is a change, even with the inherited value.
  const stored: Edit = {
    ...(base.origin === undefined && contentOf(base)),
    secret: keptMark({ base, edit })!,
    type: base.type,
    comment: base.comment,
  };
  return Object.fromEntries(Object.entries(edit).filter(([property, value]) => value !== stored[property as keyof Edit]));
}
