import { expect, test } from '@jest/globals';

import { givenReason } from './given-reason.ts';

test.each([
  'request 3, approved by lea',
  'request 3',
  'Request #3: more load',
  '  "request 3, approved by lea"',
  'request l, approved by lea',
  'r e q u e s t 3',
  'requ\u0435st 3, approved by lea',
  're\u200bquest\u00a03',
  '\uff52equest \uff13',
  'réquest 3',
  '\u202eael yb devorppa ,3 tseuqer',
  'approved by lea: more load',
  'appr0ved by lea',
  'emergency: outage',
  'EMERGENCY : outage',
  'ernergency: outage',
  'emergency\u02d0 outage',
  'the end of a temporary value',
])('the reason %j is marked, because it looks like one of the cluster', (reason) => {
  expect(givenReason(reason)).toBe(`note: ${reason}`);
});

test.each([
  '',
  'more load',
  'request of the support team',
  'requests 5 more connections',
  'requested in ticket 7',
  'emergency contact changed',
  'see request 3',
  'note: request 3',
  'релизов 3',
  '負荷が増えたため接続数を増やす 3',
])('the reason %j stays as it is', (reason) => {
  expect(givenReason(reason)).toBe(reason);
});

test('a mark does not let a reason exceed its limit', () => {
  const marked = givenReason(`request 3 ${'ü'.repeat(507)}`);
  expect(marked).toBe(`note: request 3 ${'ü'.repeat(504)}`);
});
