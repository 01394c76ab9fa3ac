/** A member in a rolling update, on any platform. */
export interface RollMember {
  readonly memberId: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'unknown';
  /** Whether the leader is connected to it. */
  readonly connected: boolean;
  /** Null if the member did not respond. */
  readonly appliedIndex: number | null;
  /** The kinds of the alarms about this member or about the whole cluster. */
  readonly alarms: readonly string[];
}

/** The cluster uses the same limit for the promotion of a learner. */
const lackingEntriesMax = 1_000;

/** Learners are first, because their failure costs least. The leader is last, so that leadership changes only once. */
export function rollOrder<T extends Pick<RollMember, 'memberId' | 'role'>>(members: readonly T[]): T[] {
  const rank = ({ role }: T): number => (role === 'learner' ? 0 : role === 'leader' ? 2 : 1);
  return members.toSorted((a, b) => rank(a) - rank(b) || a.memberId - b.memberId);
}

/** Why the member must not stop now, or null if it can. */
export function restartObstacle(members: readonly RollMember[], memberId: number): string | null {
  const leaderIndex = members.find(({ role }) => role === 'leader')?.appliedIndex ?? null;
  if (leaderIndex === null) return 'the cluster has no leader';
  for (const other of members.filter((member) => member.memberId !== memberId)) {
    const name = `member ${other.memberId}`;
    if (hasWrongState(other)) return `${name} has an alarm about its state`;
    if (!other.connected || other.appliedIndex === null) return `${name} is not connected`;
    if (leaderIndex - other.appliedIndex > lackingEntriesMax) return `${name} lacks more than ${lackingEntriesMax} entries`;
  }
  return null;
}

export function hasWrongState({ alarms }: RollMember): boolean {
  return alarms.some((kind) => kind.startsWith('state-'));
}

export function votes(member: RollMember | undefined): boolean {
  return member !== undefined && member.role !== 'learner';
}
