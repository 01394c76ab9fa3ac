import { expect, test } from '@jest/globals';

import { callShape, replyShape } from './received-call.ts';
import { writeDetailsShape } from './write-route.ts';

// Released regions send these forms. Never change them.
const details = { tenures: [{ id: 7, epoch: 1_048_576 }], sessionAgeMs: 20, marks: [{ region: 3, revision: 14 }, null] };
const call = {
  federation: '0123456789abcdef0123456789abcdef',
  to: 3,
  path: '/envcli.v1.Environments/Write',
  principal: 'alice',
  groups: ['sso/payments'],
  withheld: ['read', 'reveal'],
  timeoutMs: 4_000,
  traceparent: '',
  request: 'CgFh',
  details,
};
const reach = { list: [{ names: 'pay/', isPrefix: true }], read: [{ names: 'pay/a', isPrefix: false }], reveal: [] };

test.each<[string, (value: unknown) => unknown, object]>([
  ['a call', callShape, call],
  ['a call with limited rights', callShape, { ...call, reach }],
  ['a write with marks', writeDetailsShape, details],
  ['a write with revisions of the home', writeDetailsShape, { ...details, marks: null }],
  ['a reply', replyShape, { isFailure: false, message: 'CgFh' }],
])('a region reads each field of %s from a released region', (_name, shape, message) => {
  expect(shape(message)).toEqual(message);
});
