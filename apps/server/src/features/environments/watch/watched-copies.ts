import type { ChangeReader } from '@env-cli/keyspace';
import { type Federation, placedAt, storedOrigin } from '@env-cli/regions';

import { Refused } from '../../../calls/errors/refusal.ts';
import type { KnownFederation } from '../../../calls/reads/known-federation.ts';
import { lackOf, notHome, placementsOf } from '../../../calls/regions/placed-names.ts';
import type { WatchScope } from './scope.ts';

/** Refuses a watch whose names all belong to a placement of which this region has no copy. It would never get a change. */
export function refusalOfScope(federation: Federation | null, { namespace, name, prefix }: WatchScope): Refused | null {
  const placed = federation && placedAt(federation, namespace, name ?? prefix);
  return placed !== null && lackOf(federation!, placed) === 'none' ? notHome(placed.placement, 'none', false) : null;
}

/** Keeps from a watch the deletions by which this region drops a copy. The environments still exist at the home. */
export class WatchedCopies {
  readonly #known: KnownFederation;
  /** The prefixes that had no copy when the watch started. */
  readonly #absent: readonly string[];

  /** Throws the error of {@link refusalOfScope}. */
  constructor(known: KnownFederation, scope: WatchScope) {
    const federation = known.recent ?? null;
    const refused = refusalOfScope(federation, scope);
    if (refused !== null) throw refused;
    const covered = federation === null || scope.name !== null ? [] : placementsOf(federation, scope);
    this.#known = known;
    this.#absent = covered.filter((placed) => lackOf(federation!, placed) === 'none').map(({ placement }) => placement.prefix);
  }

  /** Whether the watch must skip a change. Throws `Refused` if it must end, because it loses environments that it has followed. */
  hides(change: ChangeReader): boolean {
    // No write has the revision 0.
    if (change.kind !== 'deleted' || storedOrigin(change.propertiesAfter)?.revision !== 0) return false;
    const { namespace, name } = change;
    if (this.#absent.some((prefix) => name.startsWith(prefix))) return true;
    const placement = this.#known.recent?.placements.findLast(
      (each) => each.namespace === namespace && name.startsWith(each.prefix),
    );
    throw placement === undefined ? new Refused({ code: 'regions-changed' }) : notHome(placement, 'none', false);
  }
}
