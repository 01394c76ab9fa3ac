import { expect, test } from '@jest/globals';

import { checkVariables } from './member-configuration.ts';

const valid = '# comment\n\nA=\nB = "one\ntwo"\nC=it\'s#1\nE="a # b"\nF=#fff\n';

test.each([
  'export D=planted',
  '$env:D = "planted"',
  'D: planted',
  'D= "planted',
  'D=planted  # for the backups',
  'D="planted" # why',
  'D= # planted',
])('member.env with %s is refused by its line', (line) => {
  expect(() => checkVariables(valid, 'file')).not.toThrow();
  expect(() => checkVariables(valid + line, 'file')).toThrow(/^file, line 9(?!.*planted)/s);
});
