/** Maximum number of typing errors in a word, and the minimum length of the word for each of them. */
const errorsMax = 2;
const lettersPerError = 3;

/** Returns the known word that the user probably meant, or null. */
export function similarWord(word: string, known: Iterable<string>): string | null {
  let best: string | null = null;
  let fewest = Math.min(errorsMax, Math.floor(word.length / lettersPerError)) + 1;
  for (const each of known) {
    const errors = Math.abs(each.length - word.length) < fewest ? typingErrors(word, each) : fewest;
    if (errors > 0 && errors < fewest) [best, fewest] = [each, errors];
  }
  return best;
}

/** Number of letters to add, remove, replace or swap (optimal string alignment distance). */
function typingErrors(a: string, b: string): number {
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = rows[i - 1]![j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      row.push(Math.min(replaced, rows[i - 1]![j]! + 1, row[j - 1]! + 1, isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
