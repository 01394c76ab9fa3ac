import pc from 'picocolors';
import { describe, expect, jest, test } from '@jest/globals';

import { formatTable, type Column, type TableOutput } from './table.ts';
import { truncate, width } from './text.ts';

const columns: readonly Column[] = [{ title: 'NAME' }, { title: 'N', align: 'right' }, { title: 'NOTE', wraps: true }];

function frame(places: number | null): TableOutput {
  const stdout = { isTTY: places !== null, ...(places === null ? {} : { columns: places }), write: () => true };
  return { io: { stdout } as unknown as TableOutput['io'], style: pc.createColors(false) };
}

describe('a table', () => {
  test('a table has its full width if the output is not a terminal', () => {
    const note = 'words '.repeat(40).trim();
    expect(formatTable(columns, [['a', '1', note]], frame(null))).toBe(`NAME  N  NOTE\na     1  ${note}\n`);
  });

  test('only columns that allow it wrap at the width of the terminal', () => {
    const drawn = formatTable(columns, [['a', '1', 'one two three four five six']], frame(24));
    expect(drawn).toBe('NAME  N  NOTE\na     1  one two three\n         four five six\n');
  });

  test('a word that is longer than its column is split', () => {
    const drawn = formatTable(columns, [['a', '1', 'x'.repeat(20)]], frame(24));
    expect(drawn).toBe(`NAME  N  NOTE\na     1  ${'x'.repeat(15)}\n         ${'x'.repeat(5)}\n`);
  });

  test('columns are aligned by the displayed width of characters', () => {
    const drawn = formatTable(
      columns,
      [
        ['日本', '1', '宽'],
        ['e\u0301', '2', '👩‍👩‍👧'],
        ['abcd', '10', 'x'],
      ],
      frame(80),
    );
    expect(drawn).toBe('NAME   N  NOTE\n日本   1  宽\ne\u0301      2  👩‍👩‍👧\nabcd  10  x\n');
  });
});

test.each([
  ['abc', 3],
  ['', 0],
  ['日本語', 6],
  ['e\u0301', 1],
  ['👩‍👩‍👧', 2],
  ['❤️', 2],
  ['ﾊﾝｶｸ', 4],
  ['\u001B[31mred\u001B[39m', 3],
  ['→', 1],
])('%j is %i columns wide', (text, places) => {
  expect(width(text)).toBe(places);
});

test('a long string is truncated between two characters', () => {
  expect(truncate('日本語', 5)).toBe('日本');
  expect(truncate('a👩‍👩‍👧b', 2)).toBe('a');
  expect(truncate('a👩‍👩‍👧b', 3)).toBe('a👩‍👩‍👧');
});

test('a long text is segmented in short pieces, and each character stays whole', () => {
  const segment = jest.spyOn(Intl.Segmenter.prototype, 'segment');
  for (let offset = 0; offset < 8; offset++) expect(width(`${'é'.repeat(offset)}${'👩‍👩‍👧'.repeat(1000)}`)).toBe(offset + 2000);
  expect(Math.max(...segment.mock.calls.map(([text]) => text.length))).toBe(256);
  segment.mockClear();
  expect(truncate('x'.repeat(100_000), 3)).toBe('xxx');
  expect(segment).toHaveBeenCalledTimes(1);
  segment.mockRestore();
});
