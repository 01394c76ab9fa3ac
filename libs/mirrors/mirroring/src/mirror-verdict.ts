import { allPlaced, hasNamesIn } from '@env-cli/regions';

import { readDeliveries, readDelivery } from './delivery-rows.ts';
import { type DeliveryFacts, type DeliveryVerdict, deliveryVerdict, isFenced, lacksChanges } from './delivery-verdict.ts';
import { custodyOf, type MirrorRow } from './mirror-row.ts';
import { readOutbox } from './outbox-rows.ts';
import { isStandby } from './region-scope.ts';

/**
 * The worst {@link deliveryVerdict} of all environments of a mirror, from its counts and at most `scanMax` rows of each table. It is
 * `pending` if those do not decide. A dead letter of any revision counts.
 */
export function mirrorVerdict(facts: DeliveryFacts, mirror: MirrorRow, revision: number, scanMax: number): DeliveryVerdict {
  const { federation } = facts;
  const { namespace, definition } = mirror;
  const { prefix } = definition;
  if (isStandby(mirror, federation)) return 'unselected';
  if (isFenced(facts, mirror)) return 'fenced';
  const waiting = definition.paused ? 'paused' : 'pending';
  if (mirror.phases.length > 0) return waiting;
  if (custodyOf(mirror).abandonedCount > 0) return 'abandoned';
  if (mirror.failedCount > 0) return hasDeadLetter(facts, mirror, scanMax) ? 'dead-letter' : waiting;
  if (mayBeDue(facts, mirror, revision, scanMax) || facts.hasPendingDependents(namespace, prefix, revision)) return waiting;
  if (
    federation &&
    allPlaced(federation).some(
      (placed) => lacksChanges(federation, mirror, placed) && hasNamesIn(placed.placement, { namespace, prefix }),
    )
  )
    return 'pending';
  const frozen = facts.frozenNames(namespace, definition, scanMax + 1);
  if (frozen.some((name) => deliveryVerdict(facts, mirror, name, revision) === 'frozen')) return 'frozen';
  return frozen.length > scanMax ? 'pending' : 'delivered';
}

/** The first environment whose newest state has a verdict. Undefined if the first `scanMax` rows have none. */
export function firstWithVerdict(
  facts: DeliveryFacts,
  mirror: MirrorRow,
  verdict: DeliveryVerdict,
  scanMax: number,
): string | undefined {
  const names =
    verdict === 'frozen'
      ? facts.frozenNames(mirror.namespace, mirror.definition, scanMax)
      : readDeliveries(facts.tables, mirror.id, '', scanMax).map(({ environment }) => environment);
  return names.find((name) => deliveryVerdict(facts, mirror, name, Infinity) === verdict);
}

function mayBeDue({ tables }: DeliveryFacts, { id, pendingCount }: MirrorRow, revision: number, scanMax: number): boolean {
  if (pendingCount === 0 || pendingCount > scanMax) return pendingCount > 0;
  // A wait asks after each report, and the first row nearly always decides.
  return [1, scanMax].some((limit) => readOutbox(tables, id, '', limit).some(({ firstRevision }) => firstRevision <= revision));
}

/** Whether a failed delivery is not pending again. False if more are pending than it may read: the worker handles those first. */
function hasDeadLetter({ tables }: DeliveryFacts, { id, failedCount, pendingCount }: MirrorRow, scanMax: number): boolean {
  if (failedCount > pendingCount) return true;
  if (pendingCount > scanMax) return false;
  const dueAgain = readOutbox(tables, id, '', scanMax).filter(({ environment }) => readDelivery(tables, id, environment)?.failed);
  return failedCount > dueAgain.length;
}
