/** Members of this version refuse peers that support a lower feature level, and serve no state below it. */
export const featureLevelMin = 8;

export interface ClusterLevels {
  /** The feature level of the cluster. */
  readonly level: number;
  /** For each member, the highest level that its version supports. */
  readonly supported: readonly number[];
}

/**
 * Why the members cannot be updated one at a time, and what to do instead. Null if they can. `consent` says how an administrator
 * accepts the outage.
 */
export function floorRefusal({ level, supported }: ClusterLevels, consent: string): string | null {
  const outage = `To take a backup and restart all members together, ${consent}. The cluster is unavailable meanwhile`;
  if (supported.some((each) => each < featureLevelMin))
    return `a member is older than version 0.${featureLevelMin}.0, so it cannot work with upgraded members. ${outage}, and the only way back is that backup`;
  if (level < featureLevelMin)
    return `the feature level is ${level}, and upgraded members need ${featureLevelMin}. ${outage}. To avoid that, first run 'env-cli cluster level --raise'`;
  return null;
}
