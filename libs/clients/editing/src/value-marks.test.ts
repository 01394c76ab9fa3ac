import { expect, test } from '@jest/globals';

import { partsOf, valueWarningOf } from './value-marks.ts';

test.each([
  ['a b <i>', 'a b <i>', undefined],
  ['👩‍💻 ❤️ ü', '👩‍💻 ❤️ ü', undefined],
  ['a\nb', 'a[\\n]b', undefined],
  ['  a ', '[··]a[·]', 'The value has outer white space.'],
  [' ', '[·]', 'The value has outer white space.'],
  ['a\n', 'a[\\n]', 'The value ends with a line break.'],
  ['a\r\nb', 'a[\\r][\\n]b', 'The value has carriage returns.'],
  ['a\u202Eb\u00A0c\u200Dd', 'a[U+202E]b[U+00A0]c[U+200D]d', 'The value has invisible characters.'],
])('the value %j is shown as %j', (value, expected, warning) => {
  expect(
    partsOf(value)
      .map(({ shown, isMark }) => (isMark ? `[${shown}]` : shown))
      .join(''),
  ).toBe(expected);
  expect(valueWarningOf(value)?.message).toBe(warning);
});
