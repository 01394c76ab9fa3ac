import type { TrialSettings } from './settings.ts';

export interface PlannedCluster {
  /** Stands before `member 1` in messages. */
  readonly label: string;
  readonly settings: TrialSettings;
  flagsOf(memberId: number): readonly string[];
}

/** What a trial consists of: one cluster, or several regions. */
export interface TrialPlan {
  readonly clusters: readonly PlannedCluster[];
  /** Called when all members are ready, with their process ids by cluster. Returns the instructions for the user. */
  complete(pids: readonly (readonly (number | undefined)[])[]): Promise<string>;
  /** Called after all members have ended. */
  close?(): void;
}

/** The data directory cannot be used. */
export class NoDataDirectory extends Error {}
