import { formatLabelSelector, type LabelRequirement, matchesLabels, parseLabelSelector } from '@env-cli/mirroring';
import { expect } from '@jest/globals';
import * as fc from 'fast-check';

import { fuzz } from '../../../../../../test/support/fuzz.ts';

const word = fc.oneof(fc.constantFrom('a', 'b', 'in', 'notin', 'x.io/y', 'A-1'), fc.stringMatching(/^[a-z0-9]{1,4}$/));
const token = fc.oneof(
  { arbitrary: word, weight: 4 },
  {
    arbitrary: fc.constantFrom(',', '=', '==', '!=', '!', '(', ')', ' ', ' in (', ' notin (', '\n', '\u00a0', '/', '-'),
    weight: 4,
  },
  { arbitrary: fc.oneof(fc.string({ unit: 'binary', maxLength: 2 }), fc.constant('x'.repeat(64))), weight: 1 },
);

fuzz(
  'any string is refused with a position in it, or is a selector that equals its canonical form',
  fc.array(token, { maxLength: 12 }).map((tokens) => tokens.join('')),
  (text) => {
    const parsed = parseLabelSelector(text);
    const again = parsed.kind === 'error' ? parsed : parseLabelSelector(formatLabelSelector(parsed.selector));
    expect(again).toEqual(parsed);
    expect(parsed.kind === 'error' ? parsed.position : 0).toBeLessThanOrEqual(text.length);
  },
  2_000,
);

const key = fc.constantFrom('a', 'b', 'in', 'notin', 'x.io/y');
const value = fc.constantFrom('', 'a', 'in', '1');
const requirement: fc.Arbitrary<LabelRequirement> = fc.oneof(
  fc.record({ kind: fc.constantFrom('has', 'has-not'), key }),
  fc.record({ kind: fc.constantFrom('in', 'not-in'), key, values: fc.array(value, { minLength: 1, maxLength: 3 }) }),
);

fuzz(
  'a selector with spaces between any of its tokens selects the labels that its requirements describe',
  fc.tuple(
    fc.array(requirement, { maxLength: 3 }),
    fc.infiniteStream(fc.constantFrom('', '', ' ', '\t ')),
    fc.dictionary(key, value),
  ),
  ([selector, spaces, labels]) => {
    const space = (): string => spaces.next().value as string;
    const text = space() + formatLabelSelector(selector).replaceAll(/!=|[,=()!]/g, (sign) => space() + sign + space()) + space();
    const expected = selector.every((each) => {
      const isFound = 'values' in each ? each.values.includes(labels[each.key]!) : Object.hasOwn(labels, each.key);
      return isFound === (each.kind === 'has' || each.kind === 'in');
    });
    const parsed = parseLabelSelector(text);
    const list = Object.entries(labels).map(([name, content]) => ({ key: name, value: content }));
    expect(parsed.kind === 'error' ? `${text}: ${parsed.problem}` : matchesLabels(parsed.selector, list)).toBe(expected);
  },
);
