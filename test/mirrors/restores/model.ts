import { type Target, type TargetName, usualNameOf, valuesOf } from './target.ts';

export interface Variable {
  readonly value: string;
  readonly secret: boolean;
}

/** Variables by `ENVIRONMENT NAME`. */
export type Variables = ReadonlyMap<string, Variable>;

export interface Expected {
  readonly value: string;
  /** Null: no target shows the mark, so the variable must be a secret, and a note must say so. */
  readonly secret: boolean | null;
  /** Set if the backup lacks the variable, and a lost revision has removed it. The pull may then skip it, if it says so. */
  readonly wasRemoved?: boolean;
}

/** All states of a cluster, and the variables that must exist after its restore. It knows nothing of stamps or of the order of imports. */
export class Model {
  readonly #states = new Map<number, Variables>();

  note(revision: number, variables: Variables): void {
    this.#states.set(revision, variables);
  }

  /** Each variable has the value of the newest revision that the backup or a target has of it. */
  afterRestore(backupRevision: number, targets: ReadonlyMap<TargetName, Target>): Map<string, Expected> {
    const backup = this.#at(backupRevision);
    const holders = [...targets.values()].flatMap(({ kind, objects }) =>
      [...objects.values()].flatMap((object) =>
        valuesOf(kind, object).flatMap(([name]) => {
          const { revision } = object.content!;
          const id = `${object.environment} ${name}`;
          return revision > backupRevision ? { id, revision, kind, ...this.#at(revision).get(id)! } : [];
        }),
      ),
    );
    const expected = new Map<string, Expected>(backup);
    for (const [id, all] of Map.groupBy(holders, (holder) => holder.id)) {
      const sorted = all.toSorted((a, b) => b.revision - a.revision);
      const { value } = sorted[0]!;
      const shown = sorted.find(({ kind, ...holder }) => holder.value === value && (kind.isTyped || kind.variables));
      const old = backup.get(id);
      const secret = shown?.secret ?? (old?.value === value || old?.secret ? old.secret : null);
      const [environment, name] = id.split(' ') as [string, string];
      const isSpelled = old !== undefined || all.some(({ kind }) => kind.folds !== 'untagged');
      expected.set(isSpelled ? id : `${environment} ${usualNameOf(name)}`, {
        value,
        secret,
        wasRemoved: old === undefined && this.#wasRemoved(id, backupRevision),
      });
    }
    return expected;
  }

  #wasRemoved(id: string, afterRevision: number): boolean {
    return [...this.#states].some(
      ([revision, state]) => revision > afterRevision && !state.has(id) && this.#at(revision - 1).has(id),
    );
  }

  #at(revision: number): Variables {
    return this.#states.get(Math.max(...[...this.#states.keys()].filter((each) => each <= revision))) ?? new Map();
  }
}
