import { withPlaced } from './apply-event.ts';
import { allPlaced, type Federation, type Placed } from './federation.ts';
import { isInEffect } from './holding.ts';
import type { Mark } from './mark.ts';
import { isSlot } from './spread/slots.ts';

/** The placement to which the policies with a scope belong. For a spread one, it is the head. Null if they are local. */
export function ownerOfScope(federation: Federation, namespace: string, scope: string): Placed | null {
  const owns = ({ placement, holding }: Placed): boolean =>
    placement.namespace === namespace && scope.startsWith(placement.prefix) && !isSlot(placement) && isInEffect(holding);
  return allPlaced(federation).find(owns) ?? null;
}

/** Notes which policies this region stores for a placement. Null stands for none. */
export function withHeldPolicies(federation: Federation, { placement, holding }: Placed, mark: Mark | null): Federation {
  const { heldPolicies: _before, ...rest } = placement;
  return withPlaced(federation, { placement: { ...rest, ...(mark && { heldPolicies: mark }) }, holding });
}

/** At the home: gives the stored policies a new mark, so that the copies fetch them. Call it at most once for each version. */
export function withNewPolicies(federation: Federation, { placement, holding }: Placed): Federation {
  const policies = { region: federation.number, revision: federation.version };
  return withHeldPolicies(
    federation,
    { placement: { ...placement, tenure: { ...placement.tenure, policies } }, holding },
    policies,
  );
}
