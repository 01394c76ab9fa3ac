import { auditedVariablesMax, type AuditEvent, type CountedEvent } from './event.ts';

/** Equal events share one record for this time in milliseconds. */
export const mergeMs = 60_000;

/**
 * Number of different events to compare with, which is enough for 100,000 watches. Above it, the records of the oldest ones are written
 * early. An event that collects names needs more memory, and counts several times.
 */
const weightMax = 120_000;
const collectingWeight = 6;
/** Ends many at once, because a map searches for its first entry among all deleted ones. */
const endedWeight = 10_000;
const sourcesMax = 20_000;

/** Different refusals of callers without an identity that have their own records at one time. Further ones keep only their reason. */
export const anonymousRefusalsMax = 100;

/** Number of names in the record of several refusals. */
const refusedNamesMax = 100;

/** An event that was recorded within the last minute, and its repetitions. The other fields of the first event are those of `like`. */
interface Recorded {
  readonly like: AuditEvent;
  readonly environment: string;
  readonly timeMs: number;
  /** The names in repeated refusals. Null for other events, because equal ones name the same environment. */
  refusedNames: Set<string> | null;
  /** Null if no repetition names variables. */
  variables: Set<string> | null;
  count: number;
  sinceMs: number;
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
  #weight = 0;
  /** The last source of each principal. Comparing its fields takes less time than joining them for each event. */
  readonly #byPrincipal = new Map<string, Source>();
  readonly #sources = new Map<string, Source>();
  #sourcesCount = 0;
  #anonymousCount = 0;

  /** `record` receives the events to write. */
  constructor(record: (event: CountedEvent) => void) {
    this.#record = record;
  }

  add(given: AuditEvent): void {
    // One caller on the internet can have many addresses.
    const isExcess =
      isAnonymousRefusal(given) && this.#anonymousCount >= anonymousRefusalsMax && !this.#recent.has(keyOfRefusal(given));
    const event = isExcess ? { ...given, address: '', method: '' } : given;
    if (this.#merge(event)) return;
    this.#record({ ...event, count: 1, untilMs: event.timeMs, firstRevision: event.revision });
  }

  /** Records all repetitions whose minute has ended. */
  advanceTo(nowMs: number): void {
    for (const [key, recent] of this.#recent) {
      const ageMs = nowMs - recent.timeMs;
      // The age is negative after the clock was set back. Repetitions must not stay in memory then.
      if (ageMs >= 0 && ageMs < mergeMs) return;
      this.#end(key, recent);
    }
  }

  /** Records all repetitions. */
  end(): void {
    for (const [key, recent] of this.#recent) this.#end(key, recent);
  }

  /** Returns whether the event repeats a recent one. */
  #merge(event: AuditEvent): boolean {
    const { timeMs, environments, outcome } = event;
    if (outcome === 'allowed' && environments.length !== 1) return false;
    const source = outcome === 'allowed' ? this.#sourceOf(event) : null;
    const key = source === null ? keyOfRefusal(event) : keyIn(source, event);
    const recent = this.#recent.get(key);
    if (recent !== undefined && timeMs < recent.timeMs + mergeMs) {
      repeat(recent, event);
      return true;
    }
    if (recent !== undefined) this.#end(key, recent);
    if (this.#weight >= weightMax) this.#endOldest();
    const like = source === null || event.variables !== undefined ? event : source.event;
    this.#weight += weightOf(like);
    this.#anonymousCount += Number(isAnonymousRefusal(like));
    this.#recent.set(key, {
      like,
      environment: environments[0] ?? '',
      timeMs,
      refusedNames: null,
      variables: null,
      count: 0,
      sinceMs: 0,
      untilMs: 0,
      firstRevision: 0,
      revision: 0,
    });
    return false;
  }

  #sourceOf(event: AuditEvent): Source {
    const last = this.#byPrincipal.get(event.principal);
    if (last !== undefined && isFrom(last, event)) return last;
    const { verb, principal, proof, address, method, object, namespace, grant } = event;
    const key = [verb, principal, proof, address, method, object, namespace, grant].join('\n');
    let source = this.#sources.get(key);
    if (source === undefined) {
      // A forgotten source gets a new number, so that its next events have records of their own.
      if (this.#sources.size >= sourcesMax) for (const sources of [this.#sources, this.#byPrincipal]) sources.clear();
      source = { event: { ...event, variables: undefined }, number: ++this.#sourcesCount };
      this.#sources.set(key, source);
    }
    this.#byPrincipal.set(principal, source);
    return source;
  }

  #endOldest(): void {
    for (const [key, recent] of this.#recent) {
      this.#end(key, recent);
      if (this.#weight <= weightMax - endedWeight) return;
    }
  }

  #end(key: string, recent: Recorded): void {
    const { like, environment, refusedNames, variables, count, firstRevision, revision } = recent;
    this.#recent.delete(key);
    this.#weight -= weightOf(like);
    this.#anonymousCount -= Number(isAnonymousRefusal(like));
    if (count === 0) return;
    this.#record({
      ...like,
      count,
      timeMs: recent.sinceMs,
      untilMs: recent.untilMs,
      firstRevision,
      revision,
      environments: refusedNames === null ? [environment] : [...refusedNames],
      ...(variables && { variables: variables.size > auditedVariablesMax ? undefined : [...variables] }),
    });
  }
}

function isAnonymousRefusal({ outcome, principal, verb }: AuditEvent): boolean {
  return outcome === 'refused' && principal === '' && verb === 'authenticate';
}

function weightOf({ outcome, variables }: AuditEvent): number {
  return outcome === 'allowed' && variables === undefined ? 1 : collectingWeight;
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
    event.namespace === first.namespace &&
    event.grant === first.grant
  );
}

function keyIn({ number }: Source, { environments, variables }: AuditEvent): string {
  // A key for each combination of variables would let one client fill the files.
  const selection = variables === undefined ? '' : `\n${variables.length === 1 ? variables[0] : ''}`;
  return `${number}\n${environments[0]}${selection}`;
}

function keyOfRefusal({ principal, proof, address, method, verb, namespace, object, reason }: AuditEvent): string {
  return `${reason}\n${principal === '' ? address : `${principal}\n${proof}`}\n${method}\n${verb}\n${namespace}\n${object}`;
}

function repeat(recent: Recorded, { timeMs, revision, environments, variables, outcome }: AuditEvent): void {
  recent.untilMs = timeMs;
  if (recent.count++ === 0) {
    recent.sinceMs = recent.untilMs;
    recent.firstRevision = revision;
    if (outcome !== 'allowed') recent.refusedNames = new Set();
    if (variables !== undefined) recent.variables = new Set();
  }
  if (recent.variables !== null && recent.variables.size <= auditedVariablesMax)
    for (const name of variables ?? []) recent.variables.add(name);
  recent.revision = Math.max(recent.revision, revision);
  recent.firstRevision = Math.min(recent.firstRevision, revision);
  const { refusedNames } = recent;
  if (refusedNames === null) return;
  for (const name of environments) if (refusedNames.size < refusedNamesMax) refusedNames.add(name);
}
