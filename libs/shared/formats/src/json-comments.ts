import { endOfString, valuesMax } from './json-text.ts';
import { LineError } from './line-error.ts';
import { lineAt, lineCount } from './text-file.ts';

/** Removes comments, and commas after the last item, as .NET and editors allow them. Values keep their lines. Throws a {@link LineError}. */
export function withoutComments(text: string): string {
  const bare = blanked(text, /"|\/\/[^\r\n]*|\/\*/g, ({ 0: found, index }) => {
    if (found !== '/*') return index + found.length;
    const close = text.indexOf('*/', index + 2);
    if (close === -1) throw new LineError(lineAt(text, index), 'a comment does not end. Close it with */');
    return close + 2;
  });
  return blanked(bare, /"|,(?=\s*[\]}])(?<![[{]\s*,)/g, ({ index }) => index + 1);
}

/** Replaces parts outside of strings by white space. `start` matches the start of a part, or a quote. */
function blanked(text: string, start: RegExp, endOf: (found: RegExpExecArray) => number): string {
  const parts: string[] = [];
  let copiedUpTo = 0;
  for (let found = start.exec(text); found !== null; found = start.exec(text)) {
    const { index } = found;
    start.lastIndex = found[0] === '"' ? endOfString(text, index) : endOf(found);
    if (found[0] === '"') continue;
    const lineBreaks = '\n'.repeat(lineCount(text.slice(index, start.lastIndex)) - 1);
    if (parts.push(`${text.slice(copiedUpTo, index)} ${lineBreaks}`) > valuesMax)
      throw new LineError(lineAt(text, index), 'there are more than 100,000 comments or extra commas. Remove them');
    copiedUpTo = start.lastIndex;
  }
  return parts.join('') + text.slice(copiedUpTo);
}
