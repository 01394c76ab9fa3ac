import { markerOf, markersIn, markerText, type PlatformWorkload, type WorkloadMarker } from '@env-cli/provider-common';

/**
 * The hash in the marker of a mirror that has removed its variables from the function, and not from its callers yet. No content has this hash, so a
 * delivery during the withdrawal writes the variables again.
 */
const withdrawnHash = 'withdrawn';

/** The marker of a mirror that removes its variables. `replaced` is the version of the function before that. */
export function withdrawnText(text: string, replaced: string): string {
  const marker = markerOf(text)!;
  const stamp = { ...marker.stamp, valueHash: withdrawnHash };
  return markerText({ ...marker, stamp, replaced, writtenMs: Date.now(), before: null, failed: null });
}

export function isWithdrawn({ stamp }: WorkloadMarker): boolean {
  return stamp.valueHash === withdrawnHash;
}

/**
 * Adds the variables that a mirror has removed, without their values. The variables then still belong to the marker, and their absence does not
 * count as a change by another program.
 */
export function withWithdrawn(latest: ReadonlyMap<string, string>): PlatformWorkload['variables'] {
  const withdrawn = markersIn(latest).filter(isWithdrawn);
  const missing = withdrawn.flatMap(({ names }) => names.filter((name) => !latest.has(name)));
  return new Map([...latest, ...missing.map((name) => [name, null] as const)]);
}
