/** Causes that members report, and on which clients act. */

/**
 * Why a mirror keeps an object until a person decides:
 *
 * - `disabled`: it was disabled at the target.
 * - `newer`: it is newer than the restored backup.
 * - `removed`: it was removed from the target after the backup.
 * - `derived`: its variable is inherited or a template, and the target is newer than the backup.
 * - `hidden`: it can be newer than the restored backup, and the target does not return its value.
 * - `hidden-drift`: another program changed it, and the target does not return its value.
 */
export type KeptCause = 'disabled' | 'newer' | 'removed' | 'derived' | 'hidden' | 'hidden-drift';

/** `outranked-…`: a protected environment with more approvals has the same place at the target. */
export type HoldCause = KeptCause | 'outranked-delivery' | 'outranked-withdrawal';

/** Why a member sent no status. `no-api`: it does not listen at its API address, or that address is unknown. */
export type SilenceCause = 'no-api' | 'late' | 'other';
