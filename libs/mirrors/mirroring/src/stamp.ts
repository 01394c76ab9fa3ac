/**
 * The ownership stamp of a value at a target. It is in tags, labels, annotations or a file. A mirror changes and deletes only
 * keys with its own stamp.
 */
export interface Stamp extends StampOwner {
  /** The epoch of the cluster. A restored cluster has a higher epoch, and its values replace those of lower epochs. */
  readonly epoch: number;
  readonly environment: string;
  /** The delivered revision. */
  readonly revision: number;
  /** The keyed hash of the value in hexadecimal digits. A plain hash would reveal a short secret. */
  readonly valueHash: string;
  /** Whether the mirror created the key, or found it with the wanted value. Versions up to 0.5.0 did not record this. */
  readonly origin?: 'created' | 'adopted';
  /** Says which fields of an adopted JSON object are or were numbers and booleans. A store without space for it omits it. */
  readonly fieldTypes?: string;
}

/** The owner of a key: one mirror of one cluster, in any epoch. */
export interface StampOwner {
  /** 16 bytes in hexadecimal digits. A mirror that follows a home uses the id of the federation, and the epoch of the home. */
  readonly clusterId: string;
  /** Namespace and name of the mirror, joined by `/`. */
  readonly mirror: string;
}

/** Whether a stamp belongs to this mirror, in any epoch. */
export function isOwn(stamp: StampOwner, owner: StampOwner): boolean {
  return stamp.clusterId === owner.clusterId && stamp.mirror === owner.mirror;
}

/** Whether the newest stamp of a key shows that this mirror wrote the key for the environment. Undefined or null: there is no stamp. */
export function isOwnFor(newest: Stamp | null | undefined, owner: StampOwner, environment: string): newest is Stamp {
  return newest !== undefined && newest !== null && isOwn(newest, owner) && newest.environment === environment;
}

/** Compares the age of two stamps of one mirror, by epoch and then by revision. The result is positive if `a` is newer. */
export function compareStamps(a: StampAge, b: StampAge): number {
  return a.epoch - b.epoch || a.revision - b.revision;
}

/** The fields of a stamp that determine its age. */
export type StampAge = Pick<Stamp, 'epoch' | 'revision'>;
