import type { ReadTables, Revision } from '@env-cli/keyspace';

import { readDelivery } from './delivery-rows.ts';
import type { MirrorRow } from './mirror-row.ts';
import { readOutbox, readOutboxRow } from './outbox-rows.ts';

/** Whether a mirror holds a revision. `unknown`: more deliveries are pending than were read. */
export type MirrorSyncState = 'holds' | 'behind' | 'unknown';

/** Whether the target holds one environment at a revision: no delivery up to that revision is pending or failed. */
export function syncStateOfEnvironment(
  tables: ReadTables,
  mirror: MirrorRow,
  environment: string,
  revision: Revision,
): Exclude<MirrorSyncState, 'unknown'> {
  const row = readOutboxRow(tables, mirror.id, environment);
  if (row !== null && row.firstRevision <= revision) return 'behind';
  // The outbox row may be missing because a pending phase has not created it yet.
  if (mirror.phases.length > 0 && mirror.phases[0] !== 'retry') return 'behind';
  const delivery = readDelivery(tables, mirror.id, environment);
  // A failed delivery can include revisions before its own.
  return delivery === null || delivery.failed === null || (delivery.delivered?.revision ?? 0) >= revision ? 'holds' : 'behind';
}

/**
 * Whether the target holds all environments at a revision: no delivery failed, and none up to that revision is pending. Reads at
 * most `scanMax` rows.
 */
export function syncStateOf(tables: ReadTables, mirror: MirrorRow, revision: Revision, scanMax: number): MirrorSyncState {
  if (mirror.phases.length > 0 || mirror.failedCount > 0) return 'behind';
  if (mirror.pendingCount === 0) return 'holds';
  // A wait calls this function after each report, and the first row nearly always decides.
  if (readOutbox(tables, mirror.id, '', 1).some(({ firstRevision }) => firstRevision <= revision)) return 'behind';
  const waiting = readOutbox(tables, mirror.id, '', scanMax);
  if (waiting.some(({ firstRevision }) => firstRevision <= revision)) return 'behind';
  return waiting.length < mirror.pendingCount ? 'unknown' : 'holds';
}
