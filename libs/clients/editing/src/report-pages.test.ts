import { expect, test } from '@jest/globals';

import { rowsOfCheck, showsAllMirrors } from './report-pages.ts';

const page = { nextPageToken: '', hidden: 0, isEventual: false };
const readable = [
  { variables: ['A'], mirrors: [] },
  { variables: [], mirrors: ['files'] },
];

test('one dependent that the user cannot read makes the list of mirrors incomplete', () => {
  expect(showsAllMirrors([page], readable)).toBe(true);
  expect(showsAllMirrors([page], [...readable, { variables: [], mirrors: [] }])).toBe(false);
});

test.each([{ nextPageToken: 'next' }, { hidden: 1 }, { isEventual: true }])(
  'a page with %j makes the list of mirrors incomplete',
  (gap) => {
    expect(showsAllMirrors([page, { ...page, ...gap }], readable)).toBe(false);
  },
);

test('a check shows its doubts after its findings', () => {
  expect(rowsOfCheck({ findings: ['missing'], doubts: ['doubtful'] })).toEqual(['missing', 'doubtful']);
});
