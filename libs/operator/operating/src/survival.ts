/** The value of `force` that allows a change to end the survival of a zone or region. */
export const loseRedundancyConfirmation = 'lose redundancy';

const lossScopes = ['member', 'zone', 'region'] as const;

export type LossScope = (typeof lossScopes)[number];

/** An empty name is not set. */
interface Site {
  readonly region: string;
  readonly zone: string;
}

export interface LocatedMember {
  readonly memberId: number;
  readonly voter: boolean;
  /** A learner that becomes a voter when it has caught up. */
  readonly isJoining: boolean;
  /** The voter that is removed when this member becomes one. */
  readonly replaces: number | null;
  readonly connected: boolean;
  /** Null until the member has reported it. */
  readonly location: Site | null;
}

/** Whether a quorum remains after the loss of any one member, zone or region. */
export interface Survival {
  readonly scope: LossScope;
  readonly survives: boolean;
  /** The members, zones or regions without which no quorum remains, sorted. */
  readonly needed: readonly string[];
}

/** The further losses that the cluster survives now. A scope is missing if a connected voter has no location in it. */
export function survivalOf(members: readonly LocatedMember[]): Survival[] {
  const voters = members.filter(({ voter }) => voter);
  const connected = voters.filter((voter) => voter.connected);
  return lossScopes.flatMap(
    (scope) =>
      survivalIn(
        scope,
        connected.map((voter) => nameIn(scope, voter)),
        voters.length,
      ) ?? [],
  );
}

/** The widest scope that the cluster survives before a change of its members, but not after it. Null if there is none. */
export function endedSurvival(change: {
  readonly before: readonly LocatedMember[];
  readonly after: readonly LocatedMember[];
}): Omit<Survival, 'survives'> | null {
  for (const scope of ['region', 'zone'] as const) {
    const after = plannedSurvival(scope, change.after);
    if (plannedSurvival(scope, change.before)?.survives === true && after?.survives !== true)
      return { scope, needed: after?.needed ?? [] };
  }
  return null;
}

/** Metrics without their prefix. */
export function survivalFigures(members: readonly LocatedMember[]): Record<string, number> {
  const voters = members.filter(({ voter }) => voter);
  const countIn = (scope: LossScope): number => new Set(voters.flatMap((voter) => nameIn(scope, voter) || [])).size;
  return {
    ...Object.fromEntries(
      survivalOf(members).map(({ scope, survives }) => [`location_loss_survived{scope="${scope}"}`, Number(survives)]),
    ),
    'location_spread{scope="zone"}': countIn('zone'),
    'location_spread{scope="region"}': countIn('region'),
  };
}

/** The survival once all members run, and all joining members vote. A voter that has not connected yet counts as a separate location. */
function plannedSurvival(scope: LossScope, members: readonly LocatedMember[]): Survival | null {
  const names = members
    .filter(({ memberId, voter, isJoining }) => (voter || isJoining) && !members.some(({ replaces }) => replaces === memberId))
    .map((voter) => (voter.location === null ? `of member ${voter.memberId}` : nameIn(scope, voter)));
  return survivalIn(scope, names, names.length);
}

/** `names` has one entry for each working voter. Returns null if one of them is empty. */
function survivalIn(scope: LossScope, names: readonly string[], voterCount: number): Survival | null {
  if (names.includes('')) return null;
  const quorum = Math.floor(voterCount / 2) + 1;
  const needed = [...new Set(names)].filter((lost) => names.filter((name) => name !== lost).length < quorum);
  return { scope, survives: names.length >= quorum && needed.length === 0, needed: needed.toSorted() };
}

function nameIn(scope: LossScope, { memberId, location }: LocatedMember): string {
  if (scope === 'member') return String(memberId);
  if (location === null) return '';
  return scope === 'region' ? location.region : zoneName(location);
}

/** The name of a zone with its region, because regions can have zones of the same name. Empty without a zone. */
export function zoneName({ region, zone }: Site): string {
  return region === '' || zone === '' ? zone : `${region}/${zone}`;
}
