import { decodeUserFile, encodingOfUserFile, notTextProblem } from '@env-cli/support';

import { decodeUnicode } from './encodings.ts';
import { FormatError } from './format-error.ts';

/** No format allows a zero byte. */
const zeroByteProblem =
  "the text contains a zero byte, as UTF-16 without a byte order mark does. '>>' in Windows PowerShell 5 can append such text. Save the file as UTF-8";

/** Decodes a file with {@link decodeUserFile}. An error names the first line that is no text. */
export function decodeText(from: string, bytes: Uint8Array): string {
  const text = decodeUserFile(bytes);
  if (text !== null && !text.includes('\0')) return text;
  const line = text === null ? lineWith('\uFFFD', decodeUnicode(bytes, encodingOfUserFile(bytes))) : lineWith('\0', text);
  throw new FormatError(`${from}, line ${line}: ${text === null ? notTextProblem : zeroByteProblem}. Nothing was written.`);
}

const lineWith = (character: string, text: string): number => lineAt(text, text.indexOf(character));

/** Returns the number of the line that contains a position, from 1. LF, CRLF and CR are line breaks. */
export function lineAt(text: string, position: number): number {
  let line = 1;
  for (let at = 0; at < position; at++) if (text[at] === '\n' || (text[at] === '\r' && text[at + 1] !== '\n')) line++;
  return line;
}

/** Number of lines. */
export function lineCount(text: string): number {
  return lineAt(text, text.length);
}

/** Returns the position of the next line break, or the length of the text. */
export function endOfLine(text: string, from: number): number {
  let at = from;
  while (at < text.length && text[at] !== '\n' && text[at] !== '\r') at++;
  return at;
}

/** Returns one line at a time, because a list of many short lines needs much more memory than their text. */
export function* textLinesOf(file: string): Generator<{ readonly text: string; readonly line: number }> {
  for (let at = 0, line = 1; at < file.length; line++) {
    const end = endOfLine(file, at);
    yield { text: file.slice(at, end), line };
    at = end + (file.startsWith('\r\n', end) ? 2 : 1);
  }
}

/** Whether a text ends with a backslash that is not itself escaped. */
export function endsWithBackslash(text: string): boolean {
  let count = 0;
  while (text[text.length - 1 - count] === '\\') count++;
  return count % 2 === 1;
}
