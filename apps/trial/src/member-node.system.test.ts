import { expect, test } from '@jest/globals';

import { memberNode, runsMembers } from './member-node.ts';

test.each([
  ['20.20.2', false],
  ['22.18.0', false],
  ['22.19.0', true],
  ['24.0.0', true],
])('a member on Node.js %s: %s', (version, runs) => {
  expect(runsMembers(version)).toBe(runs);
});

test('members run on the Node.js of the trial cluster if it is new enough, and nothing is reported', () => {
  const messages: string[] = [];
  expect(memberNode((message) => messages.push(message))).toBe(process.execPath);
  expect(messages).toEqual([]);
});
