import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';

import { LineError } from '@env-cli/formats';
import { encodingOfUserFile, notTextProblem } from '@env-cli/support';

/** A line without its line break. */
export interface TextLine {
  /** From 1. */
  readonly line: number;
  readonly text: string;
}

/** Maximum size of one line in bytes. An environment has at most 2 MiB, and JSON can need 6 bytes for one. */
export const lineBytesMax = 16 * 1024 * 1024;

const lineFeed = 0x0a;

/**
 * Splits UTF-8, or UTF-16 as Windows PowerShell writes it, into lines. Each result contains the lines that end in one chunk, so that the whole
 * text need not fit into memory. Empty lines are omitted. Lines end with LF or CRLF. Throws a {@link LineError} after all earlier lines.
 */
export async function* linesOf(chunks: AsyncIterable<Uint8Array | string>): AsyncGenerator<readonly TextLine[]> {
  let linesBefore = 0;
  let rest: Buffer[] = [];
  let restBytes = 0;
  function* take(bytes: Buffer): Generator<readonly TextLine[]> {
    // A line feed is never a part of another character in UTF-8, so the bytes end with a whole character.
    const isValid = isText(bytes);
    const all = split(bytes, linesBefore);
    const lines = isValid ? all : all.slice(0, firstInvalidLineIndex(bytes));
    linesBefore += lines.length;
    yield lines.filter(({ text }) => text !== '');
    if (!isValid) throw new LineError(linesBefore + 1, notTextProblem);
  }
  for await (const chunk of asUtf8(chunks)) {
    const end = chunk.lastIndexOf(lineFeed);
    if (end === -1) {
      rest.push(chunk);
      restBytes += chunk.length;
    } else {
      yield* take(Buffer.concat([...rest, chunk.subarray(0, end)]));
      rest = [chunk.subarray(end + 1)];
      restBytes = chunk.length - end - 1;
    }
    if (restBytes > lineBytesMax)
      throw new LineError(linesBefore + 1, `the line has more than ${lineBytesMax} bytes. A file needs one environment per line`);
  }
  if (restBytes > 0) yield* take(Buffer.concat(rest));
}

/** JSON has no zero byte, but UTF-16 without a byte order mark has. */
const isText = (bytes: Buffer): boolean => isUtf8(bytes) && !bytes.includes(0);

function firstInvalidLineIndex(bytes: Buffer): number {
  const lines = bytes.toString('latin1').split('\n');
  return lines.findIndex((each) => !isText(Buffer.from(each, 'latin1')));
}

function split(bytes: Buffer, linesBefore: number): readonly TextLine[] {
  return (
    bytes
      .toString('utf8')
      .split('\n')
      // This also removes a byte order mark.
      .map((text, i) => ({ line: linesBefore + i + 1, text: text.trim() }))
  );
}

async function* asUtf8(chunks: AsyncIterable<Uint8Array | string>): AsyncGenerator<Buffer> {
  let utf16: TextDecoder | null = null;
  /** The first bytes, until they are enough for a byte order mark. */
  let start: Buffer | null = Buffer.alloc(0);
  for await (const chunk of chunks) {
    let bytes = typeof chunk === 'string' ? Buffer.from(chunk) : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    if (start !== null) {
      bytes = start = Buffer.concat([start, bytes]);
      if (start.length < 2) continue;
      const encoding = encodingOfUserFile(start);
      if (encoding !== 'utf-8') utf16 = new TextDecoder(encoding);
      start = null;
    }
    yield utf16 === null ? bytes : Buffer.from(utf16.decode(bytes, { stream: true }));
  }
  if (start !== null) yield start;
}
