/** The limits of a federation. They are constants, because all regions must agree on them. */
export const regionLimits = {
  /** Regions that are not removed. */
  regionsMax: 16,
  /** Regions that a directory or a placement remembers, with removed ones and earlier numbers. */
  knownRegionsMax: 256,
  /** Placements that are not removed. */
  placementsMax: 1024,
  /** Placements that a directory remembers, with removed ones. */
  knownPlacementsMax: 2048,
  /** Slots of a spread placement. Each counts as a placement. With this number, the shares of 16 regions differ by at most an eighth. */
  slotsMax: 128,
  /** Addresses of a region: one for each member. */
  addressesMax: 16,
  jurisdictionsMax: 16,
  /** The longest delay of a copy: one day. */
  delayMsMax: 86_400_000,
} as const;

/** The limits of shared environments. A write stays within a sixteenth of the usual ones, because a merge of 16 regions cannot be refused. */
export const sharedLimits = {
  sharedVariablesMax: 256,
  sharedBytesMax: 128 * 1024,
  /** The values of one region in an environment, with those that have lost. */
  sharedBytesWithConflictsMax: 256 * 1024,
  /** The variables and labels of an environment, with the deleted ones that some region has not confirmed. */
  sharedRegistersMax: 1024,
  /** Each shared placement has a feed between each two regions. */
  placementsMax: 32,
  /** Each restore of a region, and each new copy, adds a writer to a placement. */
  writersMax: 4096,
} as const;
