import { distance } from 'fastest-levenshtein';

/** Returns the known word that is closest to a misspelled one, or undefined if none is similar. */
export function nearest(written: string, known: readonly string[]): string | undefined {
  let best: string | undefined;
  // With more than two changes in five letters, it is a different word.
  let bestDistance = Math.floor(written.length * 0.4) + 1;
  for (const word of known) {
    const changes = distance(written, word);
    if (changes < bestDistance) [best, bestDistance] = [word, changes];
  }
  return best;
}
