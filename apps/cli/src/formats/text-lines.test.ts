import { describe, expect, test } from '@jest/globals';

import { lineBytesMax, linesOf, type TextLine } from './text-lines.ts';

async function read(...chunks: readonly (Uint8Array | string)[]): Promise<readonly TextLine[]> {
  const found: TextLine[] = [];
  const source = (async function* source() {
    yield* chunks;
  })();
  for await (const lines of linesOf(source)) found.push(...lines);
  return found;
}

const expected = [
  { line: 1, text: 'Zürich' },
  { line: 3, text: 'b' },
];

test.each([
  ['LF', Buffer.from('Zürich\n\nb\n')],
  ['CRLF', Buffer.from('Zürich\r\n\r\nb\r\n')],
  ['no line break at the end', Buffer.from('Zürich\n\nb')],
  ['a byte order mark', Buffer.from('\uFEFFZürich\n\nb\n')],
  ['UTF-16, as Windows PowerShell writes it', Buffer.from('\uFEFFZürich\r\n\r\nb\r\n', 'utf16le')],
])('a text with %s is split into lines, wherever its chunks end', async (_what, bytes) => {
  for (let at = 2; at <= bytes.length; at++) expect(await read(bytes.subarray(0, at), bytes.subarray(at))).toEqual(expected);
});

test('a line separator that JSON allows in strings does not end a line', async () => {
  expect(await read('a\u2028b\n')).toEqual([{ line: 1, text: 'a\u2028b' }]);
});

describe('a text is rejected with the number of the line', () => {
  test('a text that is not UTF-8', async () => {
    await expect(read('a\nb\n', Buffer.from('c\nZürich\n', 'latin1'))).rejects.toMatchObject({ line: 4 });
  });

  test('a text in UTF-16 without a byte order mark', async () => {
    await expect(read(Buffer.from('a\n', 'utf16le'))).rejects.toMatchObject({ line: 1 });
  });

  test('a line above the limit', async () => {
    const chunk = Buffer.alloc(lineBytesMax / 2 + 1, 'a');
    await expect(read('a\n', chunk, chunk, 'b\n')).rejects.toMatchObject({ line: 2 });
  });
});
