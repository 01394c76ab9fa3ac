export type MemberKind = 'voter' | 'reader';

/** The label of a pod. A `learner` is going to vote. */
export type PodRole = MemberKind | 'learner';

export interface PlannedMember {
  readonly id: number;
  readonly kind: MemberKind;
  /** Whether the member has reached its role. Never becomes false again. */
  readonly joined: boolean;
  /** Never becomes false again. */
  readonly leaving: boolean;
  /** The voter whose place this member takes; 0 for none. */
  readonly replaces: number;
}

/**
 * The decisions of the operator. It stores each one, on the condition that the plan is unchanged, before it acts on it.
 * No decision about a member is taken back and no id is used twice, so a late or repeated action does no harm.
 */
export interface Plan {
  /** Whether members with empty volumes form a new cluster. */
  readonly bootstrap: boolean;
  /** Empty until the members have returned it. */
  readonly clusterId: string;
  /** Sorted by id. */
  readonly members: readonly PlannedMember[];
  readonly lastId: number;
  /** The time of the last automatic replacement. */
  readonly replacedAtMs: number | null;
  /** The source that is or was restored, and the member that receives its data. */
  readonly restore: { readonly source: string; readonly id: number; readonly done: boolean } | null;
  /** True from the start of a rolling update until all members are ready. The pods alone do not show its last restart. */
  readonly rolling?: boolean;
  /** True from the backup of an update that cannot roll until all its outdated pods are deleted. */
  readonly restartsAll?: boolean;
}

export function plannedMember(id: number, kind: MemberKind, fields: Partial<PlannedMember> = {}): PlannedMember {
  return { id, kind, joined: false, leaving: false, replaces: 0, ...fields };
}

export function withMembers(plan: Plan, added: readonly PlannedMember[]): Plan {
  const members = [...plan.members, ...added].toSorted((a, b) => a.id - b.id);
  return { ...plan, members, lastId: Math.max(plan.lastId, ...idsOf(added)) };
}

export function withChange(plan: Plan, changed: readonly PlannedMember[], fields: Partial<PlannedMember>): Plan {
  return { ...plan, members: plan.members.map((member) => (changed.includes(member) ? { ...member, ...fields } : member)) };
}

export function staying(plan: Plan, kind?: MemberKind): PlannedMember[] {
  return plan.members.filter((member) => !member.leaving && member.kind === (kind ?? member.kind));
}

export function roleOf({ kind, joined }: PlannedMember): PodRole {
  return kind === 'voter' && !joined ? 'learner' : kind;
}

/** The number of voters that evictions must leave. */
export function votersAvailableMin(plan: Plan): number {
  return Math.max(0, plan.members.filter((member) => roleOf(member) === 'voter').length - 1);
}

export function idsOf(members: readonly { readonly id: number }[]): number[] {
  return members.map(({ id }) => id);
}

export function byId<T extends { readonly id: number }>(items: readonly T[], id: number): T | undefined {
  return items.find((item) => item.id === id);
}
