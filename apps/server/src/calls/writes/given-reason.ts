import { defaultLimits } from '@env-cli/environments';

const mark = 'note: ';

/**
 * The beginnings that the cluster writes into the history, as the shapes of {@link shapeOf}. `approved by` follows the number of a request.
 * Each has a pattern for the text after it.
 */
const reserved = Object.entries({
  request: /^\P{L}*\p{N}|^ ?[lo]\P{L}*($|appr)/u,
  'approved by': /^/,
  emergency: /^ ?([^\p{L}\p{N} ]|\p{Lm}|$)/u,
  'the end of a temporary value': /^/,
}).map(([words, rest]) => ({ letters: shapeOf(words).replaceAll(' ', ''), rest }));

/** These controls show the following text in another order. */
const reversal = /[\u202d\u202e]/;

/**
 * Marks the reason of a caller if it looks like that of an approved request, an emergency or a return. A refusal would stop released
 * programs whose reasons begin like this by chance.
 */
export function givenReason(reason: string): string {
  if (reason === '' || !looksReserved(reason)) return reason;
  const { reasonBytesMax } = defaultLimits;
  if (Buffer.byteLength(reason) > reasonBytesMax) return reason;
  const marked = Buffer.alloc(reasonBytesMax);
  // `write` does not divide a character.
  return marked.toString('utf8', 0, marked.write(mark + reason));
}

function looksReserved(reason: string): boolean {
  if (reversal.test(reason)) return true;
  const shape = shapeOf(reason);
  return reserved.some(({ letters, rest }) => {
    const after = afterLetters(shape, letters);
    return after !== null && rest.test(after);
  });
}

/** Removes what a reader overlooks: case, accents, invisible characters, and the differences between similar ASCII characters. */
function shapeOf(text: string): string {
  return text
    .normalize('NFKD')
    .replace(/[\p{M}\p{Default_Ignorable_Code_Point}]/gu, '')
    .toLowerCase()
    .replace(/[\s\u2800]+/g, ' ')
    .replaceAll('rn', 'm')
    .replaceAll('i', 'l');
}

/**
 * The text after these letters, or null if it has another beginning. Punctuation between them does not count. A letter of another script
 * can look like any of them, so one ASCII letter tells an imitation from a word of another language.
 */
function afterLetters(shape: string, letters: string): string | null {
  let [matched, offset, hasAscii] = [0, 0, false];
  for (const character of shape) {
    offset += character.length;
    const letter = character === '0' ? 'o' : character === '1' ? 'l' : character;
    if (letter === letters[matched]) hasAscii = true;
    else if (letter >= 'a' && letter <= 'z') return null;
    else if (letter < '\u0080' || !/\p{L}/u.test(letter)) continue;
    if (++matched === letters.length) return hasAscii ? shape.slice(offset) : null;
  }
  return null;
}
