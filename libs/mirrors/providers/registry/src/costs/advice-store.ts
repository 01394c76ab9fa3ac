import type { TargetDefinition } from '@env-cli/provider-common';

import type { CostInput } from './inventory.ts';

/** The facts of a mirror that decide which changes are safe, and that a second mirror must repeat. */
export interface AdvisedMirror {
  readonly name: string;
  readonly prefix: string;
  /** Set if the prefix is the name of its only environment. */
  readonly isExact?: true;
  /** As `--selector` takes it. */
  readonly selector: string;
  readonly onLeave: string;
  readonly onDrift: string;
  readonly deleteShareMaxPercent: number;
  readonly regions?: 'copies' | 'follow-home';
  readonly variables?: 'secret' | 'plain';
  /** Absent if the mirror has the interval of the leader. */
  readonly scanIntervalMs?: number;
  /** `stopped`: it makes no call, for example because it is paused. `failing`: it has dead letters, so a wait for it fails. */
  readonly state: 'stopped' | 'failing' | 'working';
  /** Whether a mirror to workloads takes its secrets from this one. */
  readonly isReferenced: boolean;
  /** Whether it delivers a protected environment. */
  readonly isProtected: boolean;
}

/** A mirror, or a place without one, in its cluster. */
export interface AdvisedStore {
  readonly input: CostInput;
  readonly namespace: string;
  readonly target: TargetDefinition;
  readonly mirror: AdvisedMirror | null;
  /** Whether the store was listed. Only a list shows tiers, versions and adoptions. */
  readonly isListed: boolean;
  /** Whether a new mirror of the namespace can have this name. */
  readonly isNameFree: (name: string) => boolean;
  /** Whether a new mirror can have this target key. */
  readonly isTargetFree: (targetKey: string) => boolean;
}

/** A safe change, before its saving is known. */
export interface Proposal {
  readonly kind: 'old-versions' | 'foreign-versions' | 'scan-interval' | 'tier' | 'layout' | 'plain-values';
  readonly subject: string;
  readonly change: string;
  /** Sentences. */
  readonly effort: readonly string[];
  /** What exists instead of the store after the change. */
  readonly after: readonly CostInput[];
  /** Set if the result also depends on facts that the leader does not know. */
  readonly isUncertain?: boolean;
  readonly commands: readonly string[];
  /** The commands that delete the old objects. Programs must change before them. */
  readonly lastCommands?: readonly string[];
}

/** Number of standard parameters in an account and region. */
export const standardParametersMax = 10_000;
