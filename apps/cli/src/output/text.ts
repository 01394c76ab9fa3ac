import { stripVTControlCharacters } from 'node:util';

import type { Variable } from '@env-cli/client';
import { formatCount, oneLine } from '@env-cli/support';
import { eastAsianWidth } from 'get-east-asian-width';

import type { Style } from './style.ts';

export { formatAge, formatSize, formatTime } from '@env-cli/support';
export { formatCount, oneLine };

/** Default maximum width of a value. */
const valueCharactersMax = 120;

/** Whether the cluster concealed the length of a secret, because the user lacks the right `reveal`. */
export function isLengthConcealed({ valueBytes, valueHash }: Pick<Variable, 'valueBytes'> & Partial<Variable>): boolean {
  return valueBytes === 0 && valueHash === '';
}

/** Formats a value on one line of at most `charactersMax` columns. A masked secret is shown as its length, if the user can see it. */
export function formatValue(
  variable: Pick<Variable, 'value' | 'valueBytes'> & Partial<Variable>,
  style: Style,
  charactersMax = valueCharactersMax,
): string {
  const { value, valueBytes } = variable;
  if (variable.redacted === true) return style.dim('(redacted)');
  if (value === null) return style.dim(isLengthConcealed(variable) ? '(secret)' : `(secret, ${formatCount(valueBytes, 'byte')})`);
  const line = oneLine(value);
  if (width(line) <= charactersMax) return line;
  const rest = `… (${formatCount(valueBytes, 'byte')})`;
  return `${truncate(line, Math.max(0, charactersMax - width(rest)))}${style.dim(rest)}`;
}

/** Width of a text on a terminal, in columns. */
export function width(text: string): number {
  // Nearly all text is ASCII, whose width is its length.
  if (/^[\x20-\x7E]*$/.test(text)) return text.length;
  const plain = stripVTControlCharacters(text);
  if (/^[\x20-\x7E]*$/.test(plain)) return plain.length;
  let sum = 0;
  for (const segment of graphemesOf(plain)) sum += segmentWidth(segment);
  return sum;
}

/** Cuts a text without colours to a maximum width. */
export function truncate(text: string, maxWidth: number): string {
  let truncated = '';
  let left = maxWidth;
  for (const segment of graphemesOf(text)) {
    left -= segmentWidth(segment);
    if (left < 0) break;
    truncated += segment;
  }
  return truncated;
}

/** Node.js 20 copies the whole input for each segment, so a long text is segmented in pieces of this length. */
const pieceLength = 256;

let graphemes: Intl.Segmenter | null = null;

/** Splits a text into characters as users see them. The segmenter is created on first use, because its tables load slowly. */
function* graphemesOf(text: string): Generator<string> {
  graphemes ??= new Intl.Segmenter();
  for (let start = 0; start < text.length;) {
    const segments = [...graphemes.segment(text.slice(start, start + pieceLength))].map(({ segment }) => segment);
    // The end of a piece can cut a code point in two. The last two segments can then be one character.
    for (const segment of start + pieceLength < text.length && segments.length > 2 ? segments.slice(0, -2) : segments) {
      start += segment.length;
      yield segment;
    }
  }
}

/** An emoji sequence is two columns wide. Combining marks and joiners have no width. */
function segmentWidth(segment: string): number {
  if (/\p{Emoji_Presentation}|\uFE0F/u.test(segment)) return 2;
  const [first = ''] = segment;
  return /^[\p{M}\p{Cf}]/u.test(first) ? 0 : eastAsianWidth(first.codePointAt(0)!);
}

/** Number of terminal lines that a text needs. */
export function screenLineCount(text: string, columns: number): number {
  return stripVTControlCharacters(text)
    .split('\n')
    .slice(0, -1)
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(width(line) / columns)), 0);
}

/** Formats labels: `team=payments,tier=prod`. */
export function formatLabels(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}
