import { type Change, type Client, EnvCliError } from '@env-cli/client';

import type { WriteOperation } from './history.ts';
import { checkLinearizable, linearizabilityViolations } from './porcupine.ts';
import { loadPrefix, type Workload } from './workload.ts';

/** A change as reported by the history of an environment or by a watch. */
export interface ObservedChange {
  readonly revision: number;
  readonly environment: string;
  readonly value: string;
}

function toObservedChange(change: Change): ObservedChange {
  const value = change.variables.find(({ name }) => name === 'X')?.after?.value ?? '(none)';
  return { revision: change.revision, environment: change.environment, value };
}

const formatChange = ({ revision, environment, value }: ObservedChange): string => `${environment} = ${value} at ${revision}`;

/** Reads the history of all environments of the workload, sorted by revision and then by name. */
export async function changesOf(client: Client, workload: Workload): Promise<ObservedChange[]> {
  const observed: ObservedChange[] = [];
  for (const name of workload.segments.flatMap(({ names }) => names)) {
    try {
      for await (const change of client.environments.history(name, { pageSize: 1000 })) observed.push(toObservedChange(change));
    } catch (error) {
      // The last segment can end before a client writes to this environment.
      if (!(error instanceof EnvCliError) || error.reason !== 'ENVIRONMENT_NOT_FOUND') throw error;
    }
  }
  return observed.toSorted((a, b) => a.revision - b.revision || (a.environment < b.environment ? -1 : 1));
}

/** Returns one line for each revision that contradicts the order of the writes in time or was assigned twice. */
function revisionViolations(workload: Workload): string[] {
  const done = workload.operations.filter((one): one is WriteOperation => one.kind === 'write' && one.outcome === 'done');
  const byStart = done.toSorted((a, b) => a.startMicros - b.startMicros);
  const byEnd = done.toSorted((a, b) => a.endMicros! - b.endMicros!);
  const violations: string[] = [];
  let ended = 0;
  let highest = 0;
  for (const write of byStart) {
    while (byEnd[ended]!.endMicros! < write.startMicros) highest = Math.max(highest, byEnd[ended++]!.revision);
    if (write.revision <= highest)
      violations.push(`a write got revision ${write.revision} although ${highest} was acknowledged before the write started`);
  }
  const revisions = done.map(({ revision }) => revision);
  if (new Set(revisions).size < revisions.length) violations.push('two writes have the same revision');
  return violations;
}

/**
 * Compares the history of the cluster with the responses to clients. Returns one line for each write that is lost, duplicated,
 * partial or unknown to the workload, or that was applied although the client received an error.
 */
function storedChangeViolations(workload: Workload, changes: readonly ObservedChange[]): string[] {
  const violations: string[] = [];
  const stored = new Map<string, ObservedChange>();
  for (const observed of changes) {
    const key = `${observed.environment} = ${observed.value}`;
    const earlier = stored.get(key);
    if (earlier !== undefined) violations.push(`${key} was written twice: at${earlier.revision} and ${observed.revision}`);
    stored.set(key, observed);
    if (workload.notDone.has(observed.value))
      violations.push(`${formatChange(observed)} was written although its client received an error`);
  }
  for (const write of workload.operations) {
    if (write.kind !== 'write' || write.outcome === 'refused') continue;
    const found = Object.entries(write.sets).map(([environment, value]) => stored.get(`${environment} = ${value}`));
    const revisions = new Set(found.map((observed) => observed?.revision ?? 0));
    const what = JSON.stringify(write.sets);
    if (revisions.size > 1) violations.push(`${what} was written partially`);
    if (write.outcome === 'done' && !revisions.has(write.revision))
      violations.push(`${what} was acknowledged at ${write.revision} and is lost`);
    for (const [environment, value] of Object.entries(write.sets)) stored.delete(`${environment} = ${value}`);
  }
  for (const observed of stored.values())
    if (!workload.notDone.has(observed.value)) violations.push(`no client wrote ${formatChange(observed)}`);
  return violations;
}

/**
 * Returns one line for each violated guarantee of writes and strong reads. `porcupine` is the path of the linearizability
 * checker, which writes its visualization to `directory`.
 */
export async function historyViolations(
  workload: Workload,
  changes: readonly ObservedChange[],
  { porcupine, directory }: { readonly porcupine: string; readonly directory: string },
): Promise<string[]> {
  const violations = [...workload.violations, ...revisionViolations(workload), ...storedChangeViolations(workload, changes)];
  for (const kind of ['written', 'strongReads', 'tokenReads', 'boundedReads'] as const)
    if (workload.counts[kind] === 0) violations.push(`no call of the kind ${kind} succeeded, so its guarantee is unchecked`);
  const stored = new Map(changes.map(({ environment, value, revision }) => [`${environment} = ${value}`, revision]));
  for (const { history } of workload.segments) {
    const resolved = history.resolved((environment, value) => stored.get(`${environment} = ${value}`) ?? null);
    violations.push(...linearizabilityViolations(await checkLinearizable(porcupine, resolved, directory)));
  }
  return violations;
}

/** A watch from the first revision at one member. It continues through all faults of that member. */
export class Follower {
  readonly observed: ObservedChange[] = [];
  readonly violations: string[] = [];
  readonly #member: string;
  readonly #over = new AbortController();
  readonly #running: Promise<void>;
  #revision = 0;
  readonly #waiting: { readonly revision: number; readonly resolve: () => void }[] = [];

  /** `client` must stay connected to one member. */
  constructor(client: Client, member: string) {
    this.#member = member;
    this.#running = this.#follow(client);
    this.#running.catch(() => undefined);
  }

  /** Resolves once the watch has reported all changes up to a revision. Rejects if the watch ends or the time runs out. */
  async reached(revision: number, timeoutMs: number): Promise<void> {
    if (this.#revision >= revision) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ revision, resolve });
    const late = AbortSignal.timeout(timeoutMs);
    const over = new Promise<never>((_, reject) => {
      late.addEventListener('abort', () =>
        reject(new Error(`the watch at ${this.#member} reached revision ${this.#revision} of ${revision}`)),
      );
    });
    await Promise.race([
      promise,
      over,
      this.#running.then(() => Promise.reject(new Error(`the watch at ${this.#member} ended`))),
    ]);
  }

  async stop(): Promise<void> {
    this.#over.abort();
    await this.#running;
  }

  /** Compares the reported changes with the history: returns the first gap, duplicate or change of order. */
  differences(changes: readonly ObservedChange[]): string[] {
    const [observed, happened] = [this.observed.map(formatChange), changes.map(formatChange)];
    const at = happened.findIndex((one, i) => one !== observed[i]);
    if (at < 0 && observed.length === happened.length) return this.violations;
    const place = at < 0 ? happened.length : at;
    return [
      ...this.violations,
      `the watch at ${this.#member} reported ${observed[place] ?? 'no change'} instead of ${happened[place] ?? 'no change'}`,
    ];
  }

  async #follow(client: Client): Promise<void> {
    const watch = client.environments.watch({
      prefix: loadPrefix,
      startRevision: 1,
      progress: true,
      signal: this.#over.signal,
      timeoutMs: Infinity,
    });
    for await (const event of watch) {
      if (event.kind === 'changes') {
        if (event.changes[0] !== undefined && event.changes[0].revision <= this.#revision)
          this.violations.push(
            `the watch at ${this.#member} reported revision ${event.changes[0].revision} after ${this.#revision}`,
          );
        const changes = event.changes.map(toObservedChange);
        this.observed.push(...changes.toSorted((a, b) => a.revision - b.revision || (a.environment < b.environment ? -1 : 1)));
      }
      this.#revision = Math.max(this.#revision, event.revision);
      for (const { revision, resolve } of this.#waiting) if (revision <= this.#revision) resolve();
    }
  }
}
