import { expect, test } from '@jest/globals';

import { requestedBy } from './recorded-calls.ts';

test.each([
  [false, 'revoke viewer ann'],
  [true, 'dry run: revoke viewer ann'],
])('a change of access with dry_run %s is recorded as "%s"', (dryRun, object) => {
  const edit = { case: 'revoke', value: { subject: 'ann', role: 'viewer', namespace: 'default', environments: '' } };
  expect(requestedBy('/envcli.v1.Access/Change', { edits: [{ edit }], dryRun })).toBe(object);
});
