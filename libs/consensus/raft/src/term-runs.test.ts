import { BrokenInvariant } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { TermRuns } from './term-runs.ts';
import { index, term } from './testing/test-member.ts';

function runsOf(...terms: number[]): TermRuns {
  const runs = new TermRuns({ index: index(0), term: term(0) }, index(0), []);
  for (const [at, one] of terms.entries()) runs.push(index(at + 1), term(one));
  return runs;
}

describe('the last possible match is the last entry up to an index with at most the given term', () => {
  const cases = [
    // case, log, index, term, result (index, term)
    ['the entry itself', [1, 1, 2, 4], 3, 2, [3, 2]],
    ['one term is skipped', [1, 1, 4, 4, 4], 5, 3, [2, 1]],
    ['several terms are skipped', [1, 3, 4, 5, 5], 5, 2, [1, 1]],
    ['an index after the last entry', [1, 1, 2], 9, 7, [3, 2]],
    ['no entry matches', [4, 4, 4], 3, 2, [0, 0]],
    ['an empty log', [], 5, 3, [0, 0]],
  ] as const;
  test.each(cases)('the last possible match of two logs: %s', (_why, log, at, ofTerm, expected) => {
    const found = runsOf(...log).lastAtMost(index(at), term(ofTerm));
    expect([found.index, found.term]).toEqual(expected);
  });

  test('the last possible match in a compacted log has the unknown term 0', () => {
    const runs = runsOf(1, 3, 3, 5, 5);
    runs.compactTo(index(3));
    expect(runs.lastAtMost(index(5), term(4))).toEqual({ index: 3, term: 3 });
    expect(runs.lastAtMost(index(5), term(2))).toEqual({ index: 2, term: 0 });
    expect(runs.lastAtMost(index(1), term(9))).toEqual({ index: 1, term: 0 });
  });
});

test('runs of terms return the same terms as a list, after any appends, truncations and compactions', () => {
  const commands = fc.array(
    fc.oneof(
      fc.record({ kind: fc.constant('push' as const), rise: fc.constantFrom(0, 0, 0, 1, 2) }),
      fc.record({ kind: fc.constant('truncate' as const), share: fc.double({ min: 0, max: 1, noNaN: true }) }),
      fc.record({ kind: fc.constant('release' as const), share: fc.double({ min: 0, max: 1, noNaN: true }) }),
    ),
    { maxLength: 40 },
  );
  fc.assert(
    fc.property(commands, (list) => {
      const runs = runsOf();
      const naive = [0];
      let previous = 0;
      for (const command of list) {
        const last = naive.length - 1;
        if (command.kind === 'push') {
          const ofTerm = (naive.at(-1) ?? 0) + command.rise;
          naive.push(ofTerm);
          runs.push(index(last + 1), term(ofTerm));
        } else if (command.kind === 'truncate' && last > previous) {
          const from = previous + 1 + Math.floor(command.share * (last - previous - 1));
          naive.length = from;
          runs.truncateFrom(index(from));
        } else if (command.kind === 'release') {
          previous += Math.floor(command.share * (last - previous));
          runs.compactTo(index(previous));
        }
        const terms = naive.map((_, at) => runs.termAt(index(at)));
        expect(terms).toEqual(naive.map((ofTerm, at) => (at < previous ? null : ofTerm)));
        expect([runs.lastIndex, runs.lastTerm, runs.previousIndex]).toEqual([naive.length - 1, naive.at(-1), previous]);
        expect(runs.termAt(index(naive.length))).toBeNull();
      }
    }),
  );
});

describe('invalid runs of terms are refused', () => {
  const zero = { index: index(0), term: term(0) };
  const cases = [
    ['the log ends before it begins', { index: index(5), term: term(1) }, 4, []],
    ['entries without terms', zero, 3, []],
    ['the first run begins too late', zero, 3, [{ firstIndex: index(2), term: term(1) }]],
    [
      'descending terms',
      zero,
      3,
      [
        { firstIndex: index(1), term: term(2) },
        { firstIndex: index(2), term: term(1) },
      ],
    ],
  ] as const;
  test.each(cases)('invalid runs of terms are refused: %s', (_why, previous, last, runs) => {
    expect(() => new TermRuns(previous, index(last), runs)).toThrow(BrokenInvariant);
  });

  test('an entry with an earlier term or after a gap is refused', () => {
    expect(() => runsOf(3).push(index(2), term(2))).toThrow(BrokenInvariant);
    expect(() => runsOf(3).push(index(3), term(3))).toThrow(BrokenInvariant);
  });
});
