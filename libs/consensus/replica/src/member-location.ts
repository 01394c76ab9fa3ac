/** Where a member runs. Each member announces its own location to its peers. */
export interface MemberLocation {
  /** Empty if it is not set. */
  readonly region: string;
  /** A zone within the region. Empty if it is not set. */
  readonly zone: string;
  /** The position of this location among those that the member prefers for the leader: from 0 to {@link leaderRankLast}. */
  readonly leaderRank: number;
}

/** The rank of a location that is not preferred. It is also the maximum number of preferred locations. */
export const leaderRankLast = 8;

/** The location of a member that sets none, or whose version has no locations. */
export const noLocation: MemberLocation = { region: '', zone: '', leaderRank: leaderRankLast };

/** The name of a region or zone. It covers all values of labels in Kubernetes. */
export const locationNamePattern = /^[A-Za-z0-9][\w.-]{0,62}$/;
