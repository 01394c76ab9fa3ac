import type { StateTransaction } from '@env-cli/keyspace';
import type { MirrorState } from '@env-cli/mirroring';

import { entryLimits, type Limits } from '../limits/cluster-limits.ts';

/** Rows for expired sessions in the background work of one entry. */
const sessionRowsMax = 32;

/**
 * Does a part of the work that is too large for one entry: expired sessions, compacted changes, and mirrors of many environments.
 * It depends only on the log, so all members do the same work.
 */
export function sweepBackground(transaction: StateTransaction, mirrors: MirrorState, limits: Limits): void {
  let rowsLeft = entryLimits.backgroundRowsMax;
  rowsLeft -= transaction.sessions.sweep(sessionRowsMax, limits);
  const { sweptRevision, floor } = transaction.progress;
  // If there are both compacted changes and mirrors, each gets half of the rows.
  const share = mirrors.hasPhaseWork ? Math.floor(rowsLeft / 2) : rowsLeft;
  if (sweptRevision < floor) rowsLeft -= transaction.sweepChanges(share);
  if (mirrors.hasPhaseWork) mirrors.step(rowsLeft);
}
