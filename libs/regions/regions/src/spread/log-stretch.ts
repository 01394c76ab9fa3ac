import type { Federation, KnownPlacement, Placed } from '../federation.ts';
import { containedIn, type Copy, isExact } from '../holding.ts';
import type { Mark } from '../mark.ts';
import { isSlot } from './slots.ts';

// The log of a region has all changes of a slot while the region holds it, as its home or as a copy. A watch therefore stays in one
// log during a move, and continues in another one only when the region drops the slot.

/** The slot with a note of where its changes continue. Call it when the deletion of the copy begins, after `revision`. */
export function withExit({ number }: Federation, placement: KnownPlacement, copy: Copy, revision: number): KnownPlacement {
  if (!isSlot(placement)) return placement;
  const next = isExact(copy) && copy.source !== number ? { region: copy.source, revision: copy.position } : null;
  return { ...placement, exit: { from: placement.held!.fromRevision, to: revision, next } };
}

/**
 * The last revision of this region with changes of a slot that follow `after`, and the same state in the log of another region.
 * Null if this log does not continue the slot from there.
 */
export function stretchAfter(
  { placement: { held, exit }, holding }: Placed,
  after: number,
): { readonly to: number; readonly next: Mark | null } | null {
  if ((holding.kind === 'home' || holding.kind === 'copy') && after >= held!.fromRevision) return { to: Infinity, next: null };
  return exit !== undefined && after >= exit.from && after <= exit.to ? exit : null;
}

/** Whether this region has all environments of a placement, in a present or an earlier state. */
export function hasAllNames({ holding }: Placed): boolean {
  return holding.kind === 'home' || (holding.kind === 'copy' && containedIn(holding) !== null);
}
