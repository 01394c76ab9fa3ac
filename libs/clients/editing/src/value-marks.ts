/** Characters without a visible form, and those that change the direction of others. Joiners within emoji are ordinary. */
const invisible = /(?! |(?<=[\p{Extended_Pictographic}\p{Emoji_Modifier}]\uFE0F?)(?:\u200D|\uFE0F))[\p{Cc}\p{Cf}\p{Z}\p{DI}]/u;
const aroundInvisible = new RegExp(`(${invisible.source})`, 'u');

const symbols = new Map([
  ['\n', '\\n'],
  ['\r', '\\r'],
  ['\t', '\\t'],
]);

export interface ValuePart {
  /** The characters of the value. */
  readonly text: string;
  readonly shown: string;
  /** Whether `shown` is a symbol for characters that a reader could not see. */
  readonly isMark: boolean;
}

/** Splits a value for display. The result is never the source of a write. */
export function partsOf(value: string): ValuePart[] {
  let [start, end] = [0, value.length];
  while (value[start] === ' ') start++;
  while (end > start && value[end - 1] === ' ') end--;
  const inner = value.slice(start, end).split(aroundInvisible);
  return [
    { text: value.slice(0, start), shown: '·'.repeat(start), isMark: true },
    ...inner.map((part, at) => ({ text: part, shown: at % 2 === 0 ? part : symbolOf(part), isMark: at % 2 === 1 })),
    { text: value.slice(end), shown: '·'.repeat(value.length - end), isMark: true },
  ].filter(({ shown }) => shown !== '');
}

function symbolOf(character: string): string {
  return symbols.get(character) ?? `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`;
}

export interface ValueWarning {
  readonly message: string;
  /** The value without the cause. Only the user can choose it. */
  readonly corrected?: string;
}

/** The first sign that a value was copied with more than the user intended. */
export function valueWarningOf(value: string): ValueWarning | null {
  if (value.includes('\r')) return { message: 'The value has carriage returns.', corrected: value.replaceAll(/\r\n?/g, '\n') };
  if (value.endsWith('\n')) return { message: 'The value ends with a line break.', corrected: value.slice(0, -1) };
  if (value !== value.trim()) return { message: 'The value has outer white space.', corrected: value.trim() };
  return invisible.test(value.replaceAll(/[\n\t]/g, '')) ? { message: 'The value has invisible characters.' } : null;
}
