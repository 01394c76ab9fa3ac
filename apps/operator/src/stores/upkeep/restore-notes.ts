import { notesAboutAccess, readRestoredAccess } from '@env-cli/access';
import type { Client } from '@env-cli/client';

import { type Finding, met } from '../conditions.ts';
import type { Turn } from '../turn.ts';

/**
 * The condition `Restored`, which stays until `restoreFrom` is removed. The log of the Job has these notes too, but is deleted with it.
 * Null without a finished restore.
 */
export async function restoreNotes({ store, seen: { plan } }: Turn, leader: Client): Promise<Finding | null> {
  if (plan?.restore?.done !== true) return null;
  // The list must show the restored rules, and not later ones.
  const known = store.status?.conditions?.find(({ type, status }) => type === 'Restored' && status === 'True');
  return met(
    'RepeatWithdrawals',
    known?.message ?? notesAboutAccess(await readRestoredAccess(leader, new Date()), null).join('\n'),
  );
}
