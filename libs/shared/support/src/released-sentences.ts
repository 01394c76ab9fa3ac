// The only place that reads sentences of env-cli. A status that was stored below feature level 8 states these facts only in words.
// Add nothing here: a new fact needs a field.

import type { HoldCause } from './causes.ts';

const holdSentences: readonly (readonly [string, HoldCause])[] = [
  ['it was disabled at the target.', 'disabled'],
  ['it is newer than the restored backup.', 'newer'],
  ['it was removed from the target after the backup.', 'removed'],
  ['it comes from another variable, and the target is newer than the backup.', 'derived'],
  ['so the mirror changes nothing there for this one. To remove its variables', 'outranked-withdrawal'],
  ['has the same place at the target and needs more approvals', 'outranked-delivery'],
];

/** The cause in the reason of a stored status. */
export function releasedHoldCauseIn(reason: string): HoldCause | undefined {
  return holdSentences.find(([sentence]) => reason.includes(sentence))?.[1];
}

/** The key that the reason of a stored status is about. */
export function releasedKeyIn(reason: string): string | undefined {
  return /^(.+?): /s.exec(reason)?.[1];
}
