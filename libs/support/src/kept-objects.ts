/** Why a mirror keeps an object until a person decides. Clients look for these sentences in a status, so they must not change. */
export const keptSentences = {
  disabled: 'it was disabled at the target.',
  newer: 'it is newer than the restored backup.',
  removed: 'it was removed from the target after the backup.',
  derived: 'it comes from another variable, and the target is newer than the backup.',
} as const;

/** Null if the error of a delivery is not about a kept object. */
export function keptSentenceIn(error: string): string | null {
  return Object.values(keptSentences).find((sentence) => error.includes(sentence)) ?? null;
}
