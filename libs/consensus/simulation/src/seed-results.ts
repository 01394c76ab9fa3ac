export interface SeedResults {
  runs: number;
  events: number;
  /** Absent if the simulation has no clock. */
  virtualMs?: number;
  /** How often the runs reached each situation. */
  readonly counts: Record<string, number>;
  failed: { readonly seed: number; readonly message: string } | null;
}
