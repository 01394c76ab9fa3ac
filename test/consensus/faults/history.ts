import { writeFileSync } from 'node:fs';

/** The state of one environment in the result of a read. Null if it does not exist. */
export type Seen = { readonly value: string; readonly revision: number } | null;

/** The start and end of an operation in the monotonic time of this process, rounded outwards. */
interface Interval {
  readonly client: number;
  readonly startMicros: number;
  /** Null if there was no response. The write can then take effect at any later time, or never. */
  readonly endMicros: number | null;
}

/** An atomic write to one or more environments. */
export interface WriteOperation extends Interval {
  readonly kind: 'write';
  /** The new value of each environment. Each write of a run has a different value. */
  readonly sets: Readonly<Record<string, string>>;
  /** The required revision of the last change to an environment. 0 means that the environment must not exist. */
  readonly at: Readonly<Record<string, number>>;
  readonly outcome: 'done' | 'refused' | 'unknown';
  /** The revision of a successful write, from its response or from the history of the cluster. 0 for other writes. */
  readonly revision: number;
}

/** A strong read of one or more environments from the same state. */
export interface ReadOperation extends Interval {
  readonly kind: 'read';
  readonly found: Readonly<Record<string, Seen>>;
}

/** An operation as its client observed it. Failed reads, and writes that certainly had no effect, are not recorded. */
export type Operation = WriteOperation | ReadOperation;

/** The operations of one run. The file has one JSON object per line, which porcupine/history.go reads. */
export class History {
  readonly operations: Operation[] = [];

  add(operation: Operation): void {
    this.operations.push(operation);
  }

  /**
   * Returns the history with the outcome of writes that had no response. If the cluster has the value, the write succeeded with
   * that revision, at any time since its start. Otherwise the write is removed.
   *
   * An order of the result is also an order of the original history, and porcupine finds it much faster. If there is none, the
   * state of the cluster contradicts its responses.
   *
   * `revisionOf` returns the revision at which an environment received a value, or null if it never did.
   */
  resolved(revisionOf: (environment: string, value: string) => number | null): History {
    const resolved = new History();
    for (const one of this.operations) {
      if (one.kind === 'read' || one.outcome !== 'unknown') {
        resolved.add(one);
        continue;
      }
      const [first] = Object.entries(one.sets);
      const revision = first === undefined ? null : revisionOf(...first);
      if (revision !== null) resolved.add({ ...one, outcome: 'done', revision });
    }
    return resolved;
  }

  write(path: string): void {
    writeFileSync(path, this.operations.map((operation) => `${JSON.stringify(operation)}\n`).join(''));
  }
}

/** The current time for the start of an operation, rounded down. */
export function startMicrosNow(): number {
  return Math.floor(performance.now() * 1000);
}

/** The current time for the end of an operation, rounded up. */
export function endMicrosNow(): number {
  return Math.ceil(performance.now() * 1000);
}
