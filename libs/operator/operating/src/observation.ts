import type { MemberKind, Plan, PodRole } from './plan.ts';
import type { RollMember } from './roll-order.ts';

/** What the administrator requests. */
export interface Intent {
  readonly voters: number;
  readonly readers: number;
  /** A hash of the settings that need a restart. */
  readonly revision: string;
  readonly paused: boolean;
  /** An update that cannot roll may restart all members together. */
  readonly allowsOutage: boolean;
  /** Null: no member is replaced without a request. */
  readonly replaceLostAfterMs: number | null;
  readonly restoreSource: string | null;
}

/** The StatefulSet of a member. */
export interface SetFacts {
  readonly id: number;
  readonly role: PodRole;
  readonly revision: string;
  /** Whether Kubernetes has seen the template. Before that, it would create a pod from the previous one. */
  readonly observed: boolean;
  readonly replaceRequested: boolean;
}

export interface PodFacts {
  readonly id: number;
  readonly role: PodRole;
  readonly revision: string;
  readonly region: string;
  readonly zone: string;
  /** Its process can respond. A terminating member serves, and can lead, until its process ends. */
  readonly running: boolean;
  readonly ready: boolean;
  readonly terminating: boolean;
  /** Its node does not respond, or no node can take it. */
  readonly stranded: boolean;
  /** The last change of `ready`, or the time at which it was stranded if that is later. */
  readonly sinceMs: number;
  /** The reason in the last line of a failed process, such as `directory-wiped`, or empty. Null if it is ready or has not failed. */
  readonly failure: string | null;
  /** Why it is not ready, for administrators. */
  readonly problem: string;
}

export interface ClaimFacts {
  readonly id: number;
  readonly kind: MemberKind;
  readonly lost: boolean;
  /** The time after which the claim of a former member is deleted. Can be infinite. Null while it is in use. */
  readonly keepUntilMs: number | null;
}

export interface ListedMember extends RollMember {
  /** False for a member that an administrator runs elsewhere. */
  readonly own: boolean;
}

/** The cluster as its leader sees it. */
export interface ClusterFacts {
  readonly clusterId: string;
  readonly members: readonly ListedMember[];
  readonly highestId: number;
}

/** The status of a member that responded. */
export interface MemberResponse {
  readonly id: number;
  readonly clusterId: string;
  /** The feature level that the member has applied. */
  readonly level: number;
  /** The highest level that its version supports. */
  readonly levelMax: number;
}

export type JobState = 'missing' | 'running' | 'failed' | 'complete';

/** The plan is read first, so all other facts are at least as new. */
export interface Observation {
  readonly nowMs: number;
  readonly intent: Intent;
  readonly plan: Plan | null;
  readonly sets: readonly SetFacts[];
  readonly pods: readonly PodFacts[];
  readonly claims: readonly ClaimFacts[];
  readonly responses: readonly MemberResponse[];
  /** Null if no leader responded. */
  readonly cluster: ClusterFacts | null;
  readonly restoreJob: JobState;
  /** The Job whose backup precedes a restart of all members. */
  readonly outageBackup: JobState;
}

export type Planned = Observation & { readonly plan: Plan };
export type Led = Planned & { readonly cluster: ClusterFacts };

export function listed({ cluster }: Observation, id: number): ListedMember | undefined {
  return cluster?.members.find(({ memberId }) => memberId === id);
}

/** An id that no member, volume or plan has had. */
export function nextId({ plan, sets, claims, cluster }: Observation): number {
  return 1 + Math.max(plan?.lastId ?? 0, cluster?.highestId ?? 0, ...[...sets, ...claims].map(({ id }) => id));
}
