/** Asks a list of objects for the facts that their price depends on. Such a list reads no values. */
export interface BillingRequest {
  /** The mirror whose objects are needed, as stamps name it. Null: all objects. */
  readonly mirror: string | null;
  /** The facts of an earlier list, by key. A store that needs a call for each object uses those with the same `tag` again. */
  readonly earlier: ReadonlyMap<string, Billing>;
  /** Called for each object outside the place that the store has sent, because it cannot filter its lists. */
  readonly onOutside: () => void;
}

/** What the price of an object depends on, if its existence is not enough. An object with these facts belongs to the requested mirror. */
export interface Billing {
  readonly isAdopted: boolean;
  /** Whether it has a stamp of 0.5.0, which does not record an adoption. */
  readonly mayBeAdopted?: boolean;
  /** Whether it is an advanced parameter of Parameter Store. */
  readonly isAdvanced?: boolean;
  /** Whether its policies or its data type rule out a move to the standard tier. */
  readonly isTierFixed?: boolean;
  /** An upper bound of the size of an advanced parameter. Only for a list of all objects. */
  readonly bytesMax?: number;
  /** Number of versions that are not destroyed. */
  readonly versions?: number;
  /** Number of those that a mirror wrote and may destroy. */
  readonly destroyableVersions?: number;
  /** Number of locations that store each version. */
  readonly locations?: number;
  /** Whether the versions follow from the stamp, because the credentials may not list them. */
  readonly isAssumed?: boolean;
  /** Changes with each write of a mirror. */
  readonly tag?: string;
}
