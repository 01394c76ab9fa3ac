import { describe, expect, test } from '@jest/globals';

import { type FileUncovered, inNeither, missedOf } from './coverage.ts';

/** The outer function is at 100 to 200. The inner function is at 120 to 160. */
const outer = [100, 200] as const;
const inner = [120, 160] as const;

describe('combined coverage contains only code that ran in no part', () => {
  const cases: readonly (readonly [why: string, a: FileUncovered, b: FileUncovered, ranges: FileUncovered['ranges']])[] = [
    [
      'both parts called a function and reached different branches',
      { called: [outer], ranges: [[110, 115]] },
      { called: [outer], ranges: [[170, 180]] },
      [],
    ],
    [
      'both parts missed the end of a branch',
      { called: [outer], ranges: [[110, 150]] },
      { called: [outer], ranges: [[140, 180]] },
      [[140, 150]],
    ],
    [
      'one part did not call a function, and V8 did not report it',
      { called: [], ranges: [] },
      { called: [outer], ranges: [[110, 115]] },
      [[110, 115]],
    ],
    [
      'one part did not call a function, and V8 reported it',
      { called: [], ranges: [outer] },
      { called: [outer], ranges: [[110, 115]] },
      [[110, 115]],
    ],
    [
      'one part did not call the inner function',
      { called: [outer], ranges: [] },
      { called: [outer, inner], ranges: [[130, 140]] },
      [[130, 140]],
    ],
    [
      'one part did not call the outer function',
      { called: [], ranges: [] },
      {
        called: [outer, inner],
        ranges: [
          [130, 140],
          [170, 180],
        ],
      },
      [
        [130, 140],
        [170, 180],
      ],
    ],
    ['neither part called the function', { called: [], ranges: [outer] }, { called: [], ranges: [outer] }, [outer]],
    ['one part called only the outer function', { called: [outer], ranges: [inner] }, { called: [], ranges: [] }, [inner]],
  ];
  test.each(cases)('combined coverage: %s', (_why, a, b, ranges) => {
    expect(inNeither({ 'a.ts': a }, { 'a.ts': b })['a.ts']!.ranges).toEqual(ranges);
    expect(inNeither({ 'a.ts': b }, { 'a.ts': a })['a.ts']!.ranges).toEqual(ranges);
  });

  test('the combined coverage of three parts does not depend on their order', () => {
    const parts = [
      { 'a.ts': { called: [outer], ranges: [inner] } },
      { 'a.ts': { called: [], ranges: [] } },
      { 'a.ts': { called: [outer, inner], ranges: [[130, 140]] } },
    ] as const;
    for (const [a, b, c] of [
      [0, 1, 2],
      [1, 2, 0],
      [0, 2, 1],
    ] as const)
      expect(inNeither(inNeither(parts[a], parts[b]), parts[c])['a.ts']!.ranges).toEqual([[130, 140]]);
  });
});

test('a function that no part called is uncovered, even if V8 did not report it', () => {
  const { functions, missed } = missedOf({ 'transfer.ts': { called: [], ranges: [] } });
  expect(missed).toHaveLength(functions);
  expect(missed).toContainEqual({ file: 'transfer.ts', line: expect.any(Number), text: 'function onTransfer' });
});
