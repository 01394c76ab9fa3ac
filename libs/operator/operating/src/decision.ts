import type { Plan, PlannedMember } from './plan.ts';

/** Everything that the operator can do to members. Each step can be repeated. */
export type Step =
  | { readonly kind: 'store-plan'; readonly plan: Plan }
  | { readonly kind: 'apply-set' | 'label-pod' | 'replace-member'; readonly member: PlannedMember }
  | { readonly kind: 'add-members' | 'remove-members'; readonly members: readonly PlannedMember[] }
  | { readonly kind: 'delete-set' | 'delete-pod' | 'evict-pod' | 'delete-claim' | 'start-restore'; readonly id: number }
  | { readonly kind: 'start-backup' }
  | { readonly kind: 'retire-claim'; readonly id: number; readonly keepUntilMs: number };

export interface Decision {
  /** `stalled`: an administrator must act. */
  readonly state: 'ready' | 'working' | 'stalled';
  readonly reason: string;
  readonly message: string;
  readonly step: Step | null;
}

export function working(reason: string, message: string, step: Step | null = null): Decision {
  return { state: 'working', reason, message, step };
}

export function planning(reason: string, message: string, plan: Plan): Decision {
  return working(reason, message, { kind: 'store-plan', plan });
}

export function stalled(reason: string, message: string): Decision {
  return { state: 'stalled', reason, message, step: null };
}

export function named(members: readonly { readonly id: number }[]): string {
  return `member${members.length === 1 ? '' : 's'} ${members.map(({ id }) => id).join(', ')}`;
}
