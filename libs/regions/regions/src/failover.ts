import type { PlacementSettings } from './placement.ts';

// Stored settings can lack `failover`. So the field is merged separately, and its absence never replaces a choice.

/** Whether the home must survive the loss of any one site. */
export function hasAutomaticFailover({ failover }: PlacementSettings): boolean {
  return failover?.isAutomatic ?? false;
}

/** Gives merged settings the newest choice among their sources. Returns the same object if it has that choice. */
export function withNewestFailover(merged: PlacementSettings, sources: readonly PlacementSettings[]): PlacementSettings {
  let newest = merged.failover;
  for (const { failover } of sources) {
    // The next choice of the home could not outrank one from settings that were not accepted.
    if (failover === undefined || failover.stamp > merged.stamp) continue;
    if (newest === undefined || failover.stamp > newest.stamp) newest = failover;
  }
  return newest === undefined || newest === merged.failover ? merged : { ...merged, failover: newest };
}
