import type { TrialSettings } from './settings.ts';

export interface PlannedCluster {
  /** Stands before `member 1` in messages. */
  readonly label: string;
  readonly settings: TrialSettings;
  /** The environment variables of the members. Defaults to those of the user. */
  readonly env?: NodeJS.ProcessEnv;
  flagsOf(memberId: number): readonly string[];
}

/** What a trial consists of: one cluster, with or without clouds, or several regions. */
export interface TrialPlan {
  readonly clusters: readonly PlannedCluster[];
  /** Called when all members are ready, with their process ids by cluster. Returns the instructions for the user. */
  complete(pids: readonly (readonly (number | undefined)[])[]): Promise<string>;
  /** Called after all members have ended. */
  close?(): void | Promise<void>;
}

/** The trial cannot start. The message says why. */
export class NoTrial extends Error {}
