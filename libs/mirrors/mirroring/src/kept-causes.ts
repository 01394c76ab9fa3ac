import type { HoldCause, KeptCause } from '@env-cli/support';

/** The first sentence of the reason. It contains no names. */
export const keptSentences: Readonly<Record<KeptCause, string>> = {
  disabled: 'it was disabled at the target.',
  newer: 'it is newer than the restored backup.',
  removed: 'it was removed from the target after the backup.',
  derived: 'it comes from another variable, and the target is newer than the backup.',
  hidden: 'it can be newer than the restored backup, and the target does not return its value.',
  'hidden-drift': 'another program changed it, and the target does not return its value.',
};

export function isKeptCause(cause: HoldCause | undefined): cause is KeptCause {
  return cause !== undefined && cause in keptSentences;
}
