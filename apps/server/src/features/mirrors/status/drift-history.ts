import type { AttemptEvent, Drift } from '@env-cli/outbox';

/** Maximum number of objects of all mirrors. The environments with the oldest entries go first. */
const objectsMax = 10_000;
/** Maximum number of variables that an entry names. */
const variablesMax = 100;

export interface FoundDrift extends Drift {
  /** In milliseconds since 1970. */
  readonly timeMs: number;
}

/** The last drift of each object that this member has found as the leader. The audit log has the lasting record. */
export class DriftHistory {
  readonly #byEnvironment = new Map<string, readonly FoundDrift[]>();
  #objects = 0;
  /** It outlasts the entries of the objects, which end with a withdrawal or when reported drift is gone. */
  readonly #lastMsByMirror = new Map<number, number>();

  of(mirror: number, environment: string): readonly FoundDrift[] {
    return this.#byEnvironment.get(`${mirror} ${environment}`) ?? [];
  }

  /** The time of the last drift of a mirror, in milliseconds since 1970. */
  lastMs(mirror: number): number | null {
    return this.#lastMsByMirror.get(mirror) ?? null;
  }

  /** Returns the new drift of an attempt. Each scan finds reported drift again, which is not new. */
  add({ mirror, environment, outcome, drift }: AttemptEvent, timeMs: number): readonly FoundDrift[] {
    const id = `${mirror.id} ${environment}`;
    if (outcome === 'withdrawn') this.#remove(id);
    const before = this.#byEnvironment.get(id) ?? [];
    if (drift === undefined || drift.length + before.length === 0) return [];
    const reported = new Map(before.filter(({ repaired }) => !repaired).map((each) => [identityOf(each), each]));
    const after = new Map(before.filter(({ repaired }) => repaired).map((each) => [each.key, each]));
    const added: FoundDrift[] = [];
    for (const each of drift) {
      const found = { ...each, variables: each.variables.slice(0, variablesMax), timeMs };
      const known = reported.get(identityOf(found));
      if (known === undefined) added.push(found);
      after.set(each.key, known ?? found);
    }
    this.#remove(id);
    if (after.size > 0) this.#byEnvironment.set(id, [...after.values()]);
    this.#objects += after.size;
    while (this.#objects > objectsMax) this.#remove(this.#byEnvironment.keys().next().value!);
    if (added.length > 0) this.#lastMsByMirror.set(mirror.id, timeMs);
    return added;
  }

  clear(): void {
    this.#byEnvironment.clear();
    this.#objects = 0;
    this.#lastMsByMirror.clear();
  }

  /** Forgets the times of deleted mirrors. */
  retain(mirrors: ReadonlySet<number>): void {
    for (const id of this.#lastMsByMirror.keys()) if (!mirrors.has(id)) this.#lastMsByMirror.delete(id);
  }

  #remove(id: string): void {
    this.#objects -= this.#byEnvironment.get(id)?.length ?? 0;
    this.#byEnvironment.delete(id);
  }
}

function identityOf({ key, variables, deleted, repaired }: Drift): string {
  return JSON.stringify([key, variables, deleted, repaired]);
}
