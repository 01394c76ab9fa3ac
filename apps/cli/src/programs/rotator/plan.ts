import type { RotationState, StopCause } from '@env-cli/rotation';

import type { Credential, TargetFacts, Unreadiness } from './target.ts';

/** The part of the rotation file that decides the steps. */
export interface Plan {
  readonly environment: string;
  readonly variables: { readonly user: string; readonly password: string };
  readonly users: readonly [string, string];
  readonly everyMs: number;
  readonly drainMs: number;
  readonly consumers: readonly string[];
  /** Not from the file: see `RotationState`. */
  readonly origin?: string;
}

/** What the operator asks for. `finish` continues a rotation, and starts none. */
export type Request =
  | { readonly kind: 'schedule' | 'finish' | 'retire' | 'unretire' }
  | { readonly kind: 'start'; readonly isUrgent: boolean; readonly isRepair: boolean };

/** A reason not to retire the old login. `replica` is one not to publish the new one. */
export interface Wait {
  readonly kind:
    | 'drain'
    | 'held'
    | 'connection'
    | 'consumer'
    | 'reader'
    | 'unused'
    | 'dependent'
    | 'mirror'
    | 'instance'
    | 'region'
    | 'incomplete'
    | 'replica';
  readonly message: string;
}

/** What the clusters know about the published password. */
export interface Evidence {
  readonly waits: readonly Wait[];
  /** The principals that have received it. */
  readonly received: readonly string[];
  /** The instances that have read it, and those without a subscription whose last read has the password before it. */
  readonly holders: readonly string[];
  readonly readers: readonly string[];
  /** The instances that have a subscription. `waits` names those that are behind. */
  readonly followers?: readonly string[];
}

export interface Facts {
  readonly nowMs: number;
  /** Null before the first rotation. */
  readonly state: RotationState | null;
  /** Null if the variables are absent or empty. */
  readonly published: Credential | null;
  /** Only in the phase `prepared`. */
  readonly prepared: Credential | null;
  readonly target: TargetFacts;
  /** Why a login has failed. Null if it has worked, or was not tried. */
  readonly loginProblems: { readonly published: string | null; readonly prepared: string | null };
  /** About the prepared credential, once it works at the primary server. */
  readonly unready: readonly Unreadiness[];
  /** Null for a request that does not wait. */
  readonly evidence: Evidence | null;
}

export type Action = 'prepare' | 'install' | 'publish' | 'retire' | 'unretire';

/** `state` is the state after the step. All kinds but the actions end a run. */
export type Step =
  | ActionStep
  | { readonly kind: 'wait'; readonly state: RotationState | null; readonly waits: readonly Wait[] }
  | { readonly kind: 'stop'; readonly state: RotationState | null; readonly cause: StopCause; readonly detail: string }
  | { readonly kind: 'block'; readonly state: RotationState | null; readonly obstacles: readonly string[] }
  | { readonly kind: 'refuse'; readonly state: RotationState | null; readonly problem: string };

export interface ActionStep {
  readonly kind: Action;
  readonly state: RotationState;
  /** Only for `prepare`: the published credential is taken over, and no password changes. */
  readonly isKept?: boolean;
  /** What the operator must know, although the step is taken. */
  readonly warnings?: readonly string[];
}

export function otherUser({ users: [first, second] }: Pick<Plan, 'users'>, user: string | undefined): string {
  return user === first ? second : first;
}
