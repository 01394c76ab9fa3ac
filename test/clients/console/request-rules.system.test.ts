import { create } from '@bufbuild/protobuf';
import { ChangeRequestSchema, RequestState } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { isRecent, listAgeMsMax, needsRequest } from '../../../apps/console/src/api/request-rules.ts';
import { isOpen, statusOf } from '../../../apps/console/src/requests/request-status.ts';

const protections = [
  { scope: 'shop/', exempt: ['ci', 'ops'] },
  { scope: 'shop/prod', exempt: ['ci'] },
];

test.each([
  ['an environment in a protected folder needs a request', 'ann', ['shop/dev'], true],
  ['an environment whose name only starts like the folder needs no request', 'ann', ['shopping'], false],
  ['one protected environment makes the whole write a request', 'ann', ['web/dev', 'shop/dev'], true],
  ['a principal that all protections exempt needs no request', 'ci', ['shop/prod'], false],
  ['an exemption from only one of two protections is not enough', 'ops', ['shop/prod'], true],
  ['the protection of one environment does not cover a longer name', 'ops', ['shop/prod2'], false],
])('%s', (_rule, principal, names, expected) => {
  expect(needsRequest(protections, principal, names)).toBe(expected);
});

test('the protection of a namespace covers each environment', () => {
  expect(needsRequest([{ scope: '', exempt: [] }], '', ['web'])).toBe(true);
});

test('a list of requests is read again when it is old, or when the clock was set back', () => {
  const list = { requests: [], version: 1n, readMs: 1000 };
  expect([999, 1000, 1000 + listAgeMsMax].map((nowMs) => isRecent(list, nowMs))).toEqual([false, true, false]);
});

test.each([
  ['Waiting', true, { state: RequestState.WAITING, approvalsMissing: 2, approvers: ['a', 'b'] }, '2 more approvals from a, b.'],
  ['Waiting', true, { state: RequestState.WAITING, approvalsMissing: 1 }, 'from any writer'],
  ['Approved', true, { state: RequestState.APPROVED }, 'is applying it'],
  ['Scheduled', true, { state: RequestState.APPROVED, runTime: { seconds: 1n } }, 'runs at its time'],
  ['At risk', true, { state: RequestState.APPROVED, problem: 'a right is lost' }, 'can fail: a right is lost.'],
  ['Outdated', true, { state: RequestState.OUTDATED, problem: 'A has changed' }, 'cannot run: A has changed.'],
  ['Applied', false, { state: RequestState.APPLIED, revision: 7n }, 'revision 7'],
  ['Applied', false, { state: RequestState.APPLIED }, 'changed nothing'],
  ['Closed', false, { state: RequestState.CLOSED, closedBy: 'a' }, 'Closed by a.'],
  ['Failed', false, { state: RequestState.FAILED, problem: 'it was late' }, 'Nothing was written: it was late.'],
])('the state %s of a request has a title and an explanation (%#)', (title, expectedOpen, fields, detail) => {
  const request = create(ChangeRequestSchema, fields);
  expect([statusOf(request), isOpen(request)]).toMatchObject([{ title, detail: expect.stringContaining(detail) }, expectedOpen]);
});
