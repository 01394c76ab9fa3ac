/** How a mirror restarts workloads after a change. The cluster sets defaults for omitted options. */
export interface RolloutOptions {
  /** What to do if a workload does not become healthy. Defaults to `rollback`: the mirror writes the previous revision again. */
  readonly onFailure?: 'rollback' | 'leave';
  /** Time in which a restarted workload must become healthy, in milliseconds. From 30 seconds to 24 hours; defaults to 600,000 (10 minutes). */
  readonly rolloutTimeoutMs?: number;
  /** Shortest time between two restarts of a workload, in milliseconds. At most 24 hours; defaults to 60,000 (1 minute). */
  readonly restartIntervalMs?: number;
}

/** The workloads that receive the variables of an environment. The cluster sets defaults for omitted options. */
export interface WorkloadOptions extends RolloutOptions {
  /** Names of the workloads, separated by commas. They restart in this order. Defaults to `{environment}`. */
  readonly nameTemplate?: string;
  /** What to do if a workload already has a variable of the environment with another value. Defaults to `refuse`. */
  readonly existingVariables?: 'refuse' | 'replace';
  /** The mirror that writes the secrets to a store. The workloads must contain references to them. Defaults to none. */
  readonly secretsFrom?: string;
}

/** Workloads that show their variables to everyone who can view them. */
export interface VisibleWorkloadOptions extends WorkloadOptions {
  /**
   * Whether the mirror writes secrets as ordinary values. Otherwise a secret blocks its environment, unless the mirror has `secretsFrom`.
   * Defaults to false, which needs feature level 9, and in an update to the present setting.
   */
  readonly plainValues?: boolean;
}
