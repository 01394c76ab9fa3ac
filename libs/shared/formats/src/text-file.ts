import { encodeUtf8, isUtf8 } from '@env-cli/support';

import { decodeLatin1, decodeUnicode } from './encodings.ts';
import { FormatError } from './format-error.ts';

/**
 * Decodes UTF-8, or UTF-16, which `>` writes in Windows PowerShell 5. The result has no byte order mark. Other encodings are rejected with the
 * line number, because legacy code pages cannot be told apart.
 */
export function decodeText(from: string, bytes: Uint8Array): string {
  const text = decode(from, bytes);
  const zero = text.indexOf('\0');
  if (zero === -1) return text;
  const cause = "the text contains a zero byte. '>>' in Windows PowerShell 5 appends UTF-16, which can be the cause.";
  throw invalidTextError(from, lineCount(text.slice(0, zero)), cause);
}

function decode(from: string, bytes: Uint8Array): string {
  const encoding = detectUtf16(bytes);
  if (encoding !== null) return decodeUnicode(bytes, encoding);
  if (isUtf8(bytes)) return decodeUnicode(bytes, 'utf-8');
  const line = lineOfInvalidUtf8(bytes);
  throw invalidTextError(from, line, 'the text is not UTF-8. An editor may have saved it as Windows-1252.');
}

function lineOfInvalidUtf8(bytes: Uint8Array): number {
  // The decoder replaces invalid bytes, so the first difference is in the first invalid character.
  const repaired = encodeUtf8(decodeUnicode(bytes, 'utf-8', { keepsMark: true }));
  const at = repaired.findIndex((byte, index) => byte !== bytes[index]);
  return lineCount(decodeLatin1(repaired.subarray(0, at)));
}

/** Detects UTF-16 by its byte order mark, or by a zero byte next to the first character, which is ASCII in all supported formats. */
export function detectUtf16([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | null {
  if (first === undefined || second === undefined) return null;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : null;
}

function invalidTextError(from: string, line: number, cause: string): Error {
  return new FormatError(`${from}, line ${line}: ${cause} Save the file as UTF-8. Nothing was written.`);
}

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
