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

/** A new variable is a secret until the user unmarks it. */
export function isSecretAfter({ base, edit }: PendingChange): boolean {
  return edit?.secret ?? base?.secret ?? true;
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
    const edit = change.edit && withoutUnchanged({ ...earlier?.edit, ...change.edit }, stored);
    const hasEffect = start.base === undefined ? edit?.value !== undefined : edit === null || Object.keys(edit).length > 0;
    if (hasEffect) next.set(key, { ...start, edit });
    else next.delete(key);
  }
  return next;
}

function withoutUnchanged(edit: Edit, base: SeenVariable | undefined): Edit {
  return Object.fromEntries(Object.entries(edit).filter(([property, value]) => value !== base?.[property as keyof Edit]));
}
