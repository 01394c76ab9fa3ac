import { auditedVariablesMax, type AuditEvent, type CountedEvent } from './event.ts';

/** Equal events share one record for this time in milliseconds. */
export const mergeMs = 60_000;

/** Number of different events to compare with. Above it, the records of the oldest ones are written early. */
const recentMax = 20_000;

/** Number of names in the record of several refusals. */
const refusedNamesMax = 100;

/** An event that was recorded within the last minute. */
interface Recorded {
  readonly event: AuditEvent;
  /** Null until the event is repeated. */
  repetitions: Repetitions | null;
}

interface Repetitions {
  readonly sinceMs: number;
  /** The names in the refused requests. Null for other events, because equal ones name the same environment. */
  readonly refusedNames: Set<string> | null;
  /** Null if the events name no variables. */
  readonly variables: Set<string> | null;
  count: number;
  untilMs: number;
  firstRevision: number;
  revision: number;
}

/**
 * Merges equal events, so that a client in a loop cannot push older records out of the files. The first event is recorded at
 * once. Its repetitions within a minute become one record with a count.
 *
 * These events are equal:
 *
 * - reveals and deliveries of one environment by one identity or mirror, with any revision, of the same variable or of several;
 * - refusals with one identity or address, one method and one reason, with any environment.
 */
export class MergedEvents {
  readonly #record: (event: CountedEvent) => void;
  /** By their key, in the order of their time. */
  readonly #recent = new Map<string, Recorded>();
  /** The numbers of sources, by their keys. */
  readonly #sourceNumbers = new Map<string, number>();
  #sourcesCount = 0;
  #lastSource: Source | null = null;

  /** `record` receives the events to write. */
  constructor(record: (event: CountedEvent) => void) {
    this.#record = record;
  }

  add(event: AuditEvent): void {
    const key = this.#keyOf(event);
    if (key !== null) {
      const recent = this.#recent.get(key);
      if (recent !== undefined && event.timeMs < recent.event.timeMs + mergeMs) {
        repeat(recent, event);
        return;
      }
      if (recent !== undefined) this.#end(key, recent);
      if (this.#recent.size >= recentMax) this.#endOlderHalf();
      this.#recent.set(key, { event, repetitions: null });
    }
    this.#record({ ...event, count: 1, untilMs: event.timeMs, firstRevision: event.revision });
  }

  /** Records all repetitions whose minute has ended. */
  advanceTo(nowMs: number): void {
    for (const [key, recent] of this.#recent) {
      const ageMs = nowMs - recent.event.timeMs;
      // The age is negative after the clock was set back. Repetitions must not stay in memory then.
      if (ageMs >= 0 && ageMs < mergeMs) return;
      this.#end(key, recent);
    }
  }

  /** Records all repetitions. */
  end(): void {
    for (const [key, recent] of this.#recent) this.#end(key, recent);
  }

  /** Equal events have the same key. Null: the event has its own record. */
  #keyOf(event: AuditEvent): string | null {
    if (event.outcome !== 'allowed') return keyOfRefusal(event);
    const { environments, variables } = event;
    if (environments.length !== 1) return null;
    // A client reads many environments in a row. Comparing the other fields takes less time than joining them for each one.
    if (this.#lastSource === null || !isFrom(this.#lastSource, event)) this.#lastSource = this.#sourceOf(event);
    // A key for each combination of variables would let one client fill the files.
    const selection = variables === undefined ? '' : `\n${variables.length === 1 ? variables[0] : ''}`;
    return `${this.#lastSource.number}\n${environments[0]}${selection}`;
  }

  #sourceOf(event: AuditEvent): Source {
    const { verb, principal, proof, address, method, object, namespace } = event;
    const key = [verb, principal, proof, address, method, object, namespace].join('\n');
    let number = this.#sourceNumbers.get(key);
    if (number === undefined) {
      // A forgotten source gets a new number, so that its next events have records of their own.
      if (this.#sourceNumbers.size >= recentMax) this.#sourceNumbers.clear();
      number = ++this.#sourcesCount;
      this.#sourceNumbers.set(key, number);
    }
    return { event, number };
  }

  /** Ends many at once, because a map searches for its first entry among all deleted ones. */
  #endOlderHalf(): void {
    for (const [key, recent] of this.#recent) {
      this.#end(key, recent);
      if (this.#recent.size <= recentMax / 2) return;
    }
  }

  #end(key: string, { event, repetitions }: Recorded): void {
    this.#recent.delete(key);
    if (repetitions === null) return;
    const { sinceMs, refusedNames, variables, ...counted } = repetitions;
    const environments = refusedNames === null ? event.environments : [...refusedNames];
    this.#record({
      ...event,
      ...counted,
      timeMs: sinceMs,
      environments,
      ...(variables && { variables: variables.size > auditedVariablesMax ? undefined : [...variables] }),
    });
  }
}

/** The fields that equal reveals and deliveries have in common, besides the environment. */
interface Source {
  readonly event: AuditEvent;
  readonly number: number;
}

function isFrom({ event: first }: Source, event: AuditEvent): boolean {
  return (
    event.verb === first.verb &&
    event.principal === first.principal &&
    event.proof === first.proof &&
    event.address === first.address &&
    event.method === first.method &&
    event.object === first.object &&
    event.namespace === first.namespace
  );
}

function keyOfRefusal({ principal, proof, address, method, verb, namespace, object, reason }: AuditEvent): string {
  return `${reason}\n${principal === '' ? address : `${principal}\n${proof}`}\n${method}\n${verb}\n${namespace}\n${object}`;
}

function repeat(recent: Recorded, { timeMs, revision, environments, variables, outcome }: AuditEvent): void {
  const repetitions = (recent.repetitions ??= {
    sinceMs: timeMs,
    refusedNames: outcome === 'allowed' ? null : new Set(),
    variables: variables === undefined ? null : new Set(),
    count: 0,
    untilMs: timeMs,
    firstRevision: revision,
    revision,
  });
  repetitions.count++;
  if (repetitions.variables !== null && repetitions.variables.size <= auditedVariablesMax)
    for (const name of variables ?? []) repetitions.variables.add(name);
  repetitions.untilMs = timeMs;
  repetitions.revision = Math.max(repetitions.revision, revision);
  repetitions.firstRevision = Math.min(repetitions.firstRevision, revision);
  const { refusedNames } = repetitions;
  if (refusedNames === null) return;
  for (const name of environments) if (refusedNames.size < refusedNamesMax) refusedNames.add(name);
}
