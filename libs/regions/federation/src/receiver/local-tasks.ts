import { toRevision } from '@env-cli/keyspace';
import { allPlaced, type Federation, isInside, isSlot, ownRegion, type Placed, standingOf } from '@env-cli/regions';

import { type LocalRegion, requireAccepted } from '../local-region.ts';
import { hasOwnNames } from '../pages.ts';
import { reviewReservation } from '../reservations.ts';
import { checkSlots } from '../spread/slot-tasks.ts';
import { BatchProposer } from './batch-proposer.ts';
import { replaceRange } from './replace-range.ts';
import type { Task, Tasks } from './task-set.ts';

/** A reservation ends after this time, because the member that made it has then failed. */
const reservationMs = 30_000;
/** The pause between two searches for the environments that block a placement. */
const blockedRetryMs = 2_000;
/** Copies that are deleted at the same time. */
const deletionsMax = 4;

/** Adds the tasks that take no environments from other regions. `floor` is the revision up to which this region has compacted its history. */
export function addLocalTasks(tasks: Tasks, local: LocalRegion, federation: Federation, floor: number): void {
  let droppingCount = 0;
  for (const placed of allPlaced(federation)) {
    if (placed.holding.kind === 'dropping' && ++droppingCount > deletionsMax) continue;
    if (placed.holding.kind === 'checking' && isSlot(placed.placement)) {
      tasks.set(`check ${placed.placement.slot!.head}`, {
        name: 'search for own names',
        run: () => checkSlots(local, federation, placed.placement),
      });
      continue;
    }
    const task = taskOf(local, federation, placed, floor);
    if (task !== null) tasks.set(`${task.name} ${placed.placement.id}`, task);
  }
  for (const reservation of federation.reservations ?? [])
    tasks.set(`reservation ${reservation.id}`, {
      name: 'review of a reservation',
      run: (signal) => reviewReservation(local, federation, reservation, signal),
    });
  const own = ownRegion(federation);
  const { addresses, jurisdictions } = local.ports.describe();
  if (
    standingOf(federation) === 'active' &&
    `${addresses.join()} ${jurisdictions.join()}` !== `${own.addresses.join()} ${own.jurisdictions.join()}`
  ) {
    const regions = [{ ...own, addresses, jurisdictions, version: own.version + 1 }];
    tasks.set('record', { name: 'update of the own record', run: () => local.learn({ regions, placements: [] }, own) });
  }
}

function taskOf(local: LocalRegion, federation: Federation, { placement, holding }: Placed, floor: number): Task | null {
  const { id, settings, held } = placement;
  if (holding.kind === 'reserved') {
    const run = async (signal: AbortSignal): Promise<void> => {
      await local.pause(reservationMs, signal);
      await local.change({ kind: 'abandon', id });
    };
    return { name: 'end of a reservation', run };
  }
  if (holding.kind === 'checking')
    return {
      name: 'search for own names',
      run: async () => local.change({ kind: 'checked', id, isFree: !(await hasOwnNames(local, placement)) }),
    };
  if (holding.kind === 'blocked' && holding.by === 'environments') {
    const run = async (): Promise<void> => {
      if (!(await hasOwnNames(local, placement))) await local.change({ kind: 'unblock', id });
    };
    return { name: 'search for blocking names', run, againMs: blockedRetryMs };
  }
  if (holding.kind === 'dropping') {
    const run = async (signal: AbortSignal): Promise<void> => {
      const proposer = new BatchProposer(local, [{ placement, token: holding.token }]);
      signal.addEventListener('abort', () => proposer.failure.abort());
      const origin = {
        region: federation.number,
        revision: 0,
        regionName: federation.name,
        timeMs: Math.floor(local.ports.clock.wallMs()),
      };
      const deletion = { origin, reason: 'this region no longer has a copy' };
      await replaceRange(local, proposer, {
        placement,
        range: { after: holding.after, upTo: null },
        states: [],
        isLast: true,
        deletion,
      });
      await proposer.settled();
      proposer.failure.signal.throwIfAborted();
    };
    return { name: 'deletion of a copy', run };
  }
  // The history contains the deleted environments. Only residency justifies compacting it, because this affects all environments.
  if (!held?.until || held.until.revision <= floor || isInside(settings, ownRegion(federation))) return null;
  const revision = toRevision(held.until.revision);
  return {
    name: 'compaction after a recall',
    run: async () => requireAccepted(await local.ports.member.propose({ kind: 'compact', revision })),
  };
}
