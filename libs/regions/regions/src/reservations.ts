import { type Federation, otherRegions, placedAt, type Reservation, standingOf } from './federation.ts';
import { regionLimits } from './limits.ts';
import { selects } from './placement.ts';

/** The reservation that delays the writes to a local name. */
export function reservationAt(federation: Federation, namespace: string, name: string): Reservation | undefined {
  const found = federation.reservations?.find((each) => each.namespace === namespace && selects(each, name));
  return found !== undefined && placedAt(federation, namespace, name) === null ? found : undefined;
}

/** Null if the reservation does not fit. */
export function withReservation(federation: Federation, { id, namespace, prefix, homeName }: Reservation): Federation | null {
  const { reservations = [] } = federation;
  if (reservations.some((each) => each.id === id)) return federation;
  if (prefix === '' || reservations.length >= regionLimits.placementsMax) return null;
  return { ...federation, reservations: [...reservations, { id, namespace, prefix, homeName }] };
}

export function withoutReservations(federation: Federation, hasEnded: (reservation: Reservation) => boolean): Federation {
  if (!federation.reservations?.some(hasEnded)) return federation;
  return { ...federation, reservations: federation.reservations.filter((each) => !hasEnded(each)) };
}

/** A reservation ends when its placement arrives, or when either region is removed. */
export function withoutEndedReservations(federation: Federation): Federation {
  return withoutReservations(
    federation,
    ({ id, homeName }) =>
      federation.holdings.has(id) ||
      standingOf(federation) === 'removed' ||
      !otherRegions(federation).some(({ name }) => name === homeName),
  );
}
