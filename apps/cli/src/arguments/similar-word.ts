import { distance } from 'fastest-levenshtein';

/** Maximum number of typing errors in a word, and the minimum length of the word for each of them. */
const errorsMax = 2;
const lettersPerError = 3;

/** Returns the known word that the user probably meant, or null. */
export function similarWord(word: string, known: Iterable<string>): string | null {
  let best: string | null = null;
  let fewest = Math.min(errorsMax, Math.floor(word.length / lettersPerError)) + 1;
  for (const each of known) {
    const errors = typingErrors(word, each);
    if (errors > 0 && errors < fewest) [best, fewest] = [each, errors];
  }
  return best;
}

/** Number of letters to add, remove or replace. Two swapped letters count as one error. */
function typingErrors(a: string, b: string): number {
  const errors = distance(a, b);
  return errors === 2 && sortedLetters(a) === sortedLetters(b) ? 1 : errors;
}

const sortedLetters = (word: string): string => word.split('').toSorted().join('');
