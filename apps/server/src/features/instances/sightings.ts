import type { Caller } from '../../calls/reads/read-memory.ts';

/** What members have seen of one caller. Members of different versions exchange it as JSON, so each fact is optional. */
export interface Sighting extends Caller {
  /** The lowest revision of its polls, and of its watches with values. */
  sent?: number;
  /** The lowest revision of its watches without variables, and the lowest one after which they have started. */
  namesSent?: number;
  namesAfter?: number;
  /** The lowest revision among the selections of variables that it has read. */
  partRead?: number;
  /** The highest revision that it has read with all variables. */
  wholeRead?: number;
  /** The highest revision of its watches with values. */
  valuesSent?: number;
  /** The highest revision of any read. */
  lastRead?: number;
  /** The time of its last read, in milliseconds since 1970. */
  readMs?: number;
}

const lowestFacts = ['sent', 'namesSent', 'namesAfter', 'partRead'] as const;
const highestFacts = ['wholeRead', 'valuesSent', 'lastRead', 'readMs'] as const;

export interface Instance extends Caller {
  readonly revision: number;
  readonly subscribed: boolean;
  /** It may have only selected variables of this revision. */
  readonly partial: boolean;
  readonly readMs: number | undefined;
}

/** Combines the sightings of each caller. It keeps and changes the given objects. */
export function combined(sightings: Iterable<Sighting>): Sighting[] {
  const byCaller = new Map<string, Sighting>();
  for (const sighting of sightings) {
    const key = `${sighting.host} ${sighting.principal}`;
    const known = byCaller.get(key);
    if (known === undefined) {
      byCaller.set(key, sighting);
      continue;
    }
    for (const fact of lowestFacts)
      if (sighting[fact] !== undefined) known[fact] = Math.min(known[fact] ?? Infinity, sighting[fact]);
    for (const fact of highestFacts) if (sighting[fact] !== undefined) known[fact] = Math.max(known[fact] ?? 0, sighting[fact]);
  }
  return [...byCaller.values()];
}

/** The instances of an environment with this revision: subscribed ones first, then lower revisions. */
export function instancesOf(sightings: Iterable<Sighting>, revision: number): Instance[] {
  const instances: Instance[] = [];
  for (const sighting of combined(sightings)) {
    const { principal, host, readMs } = sighting;
    const followed = subscribedRevisionOf(sighting);
    // A read of one variable does not bring the others.
    const sent = followed ?? sighting.wholeRead ?? sighting.partRead;
    if (sent === undefined) continue;
    const has = Math.min(sent, revision || Infinity);
    const partial = sighting.partRead !== undefined && Math.max(sighting.wholeRead ?? 0, sighting.valuesSent ?? 0) < has;
    instances.push({ principal, host, revision: has, subscribed: followed !== null, partial, readMs });
  }
  return instances.toSorted(
    (a, b) =>
      Number(b.subscribed) - Number(a.subscribed) ||
      a.revision - b.revision ||
      compare(a.principal, b.principal) ||
      compare(a.host, b.host),
  );
}

function subscribedRevisionOf({ sent, namesSent, namesAfter = 0, lastRead }: Sighting): number | null {
  const lowest = Math.min(
    sent ?? Infinity,
    // Such a client has the state at the start of its watch. Its read can be from before the restart of a member.
    namesSent === undefined ? Infinity : Math.min(namesSent, Math.max(namesAfter, lastRead ?? 0)),
  );
  return lowest === Infinity ? null : lowest;
}

function compare(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
