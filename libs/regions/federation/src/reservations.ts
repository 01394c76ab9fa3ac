import { type Federation, otherRegions, type Reservation } from '@env-cli/regions';

import type { LocalRegion } from './local-region.ts';
import { hasOwnNames } from './pages.ts';
import { surveyRegions } from './survey.ts';

/** The time in which the writes that members have routed before a reservation reach the leader. */
const routedWritesMs = 100;
/** The pause before each question about a reservation. Most end earlier, because their placement arrives. */
const questionPauseMs = 500;

/**
 * Keeps free names free for the placement of another region. Returns false if a write has taken one first.
 *
 * Apply does not refuse such a write. Its value is in the log by then, so the placement must fail instead.
 */
export async function acceptReservation(local: LocalRegion, reservation: Reservation, signal: AbortSignal): Promise<boolean> {
  const event = { kind: 'accept-reservation', ...reservation } as const;
  await local.change(event);
  await local.pause(routedWritesMs, signal);
  // Unlike a strong read, a second entry also waits for the writes that are not committed yet.
  await local.change(event);
  if (!(await hasOwnNames(local, reservation))) return true;
  await local.change({ kind: 'end-reservation', id: reservation.id });
  return false;
}

/** Ends a reservation that its home no longer has. No timeout ends it, because a silent home can have created the placement. */
export async function reviewReservation(
  local: LocalRegion,
  federation: Federation,
  { id, homeName }: Reservation,
  signal: AbortSignal,
): Promise<void> {
  await local.pause(questionPauseMs, signal);
  const homes = otherRegions(federation).filter(({ name }) => name === homeName);
  for (const { state } of (await surveyRegions(local, federation, signal, homes)).reached) {
    const isReserved = state.reports.some((each) => each.id === id) && !state.directory.placements.some((each) => each.id === id);
    if (!isReserved) await local.change({ kind: 'end-reservation', id });
  }
}
