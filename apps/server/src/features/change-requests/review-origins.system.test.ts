import { View } from '@env-cli/wire';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { textOf } from '../../testing/guarded-api.ts';
import { remove, set } from '../../testing/linked-api.ts';
import { ProtectedApi } from '../../testing/protected-api.ts';

const [staging, prod, live] = ['app/staging', 'app/team/prod', 'app/team/live'];
const key = { KEY: { value: 'zebra', secret: true } };
const promotion = { reason: `promotion of ${staging} at revision 1` };
let app: ProtectedApi;

/** The approver `ann` can read everything, and reveal only the protected folder. */
beforeEach(async () => {
  app = await ProtectedApi.start();
  const grants = [grantOf('ann', 'viewer', 'app/'), grantOf('ann', 'consumer', 'app/team/')];
  await changeAccess(
    app.api.member,
    grants.map((grant) => ({ kind: 'give', grant })),
  );
  await app.write([set(staging, key), set(prod, { POOL: '1' })]);
  await app.protect('app/team/', { approvers: ['ann', 'lea'] });
});
afterEach(() => app.close());

test.each([
  ['a promotion', [set(prod, key)], promotion],
  ['a move', [set(live, key), remove(staging)], {}],
])('an approver cannot approve %s whose secrets the review hides from it', async (_, operations, options) => {
  const number = await app.submit('max', operations, options);
  const review = await app.show('ann', number, View.FULL);
  expect(textOf(review)).not.toContain('zebra');
  expect(review.notApprovable).toMatch(/^ann does not have the right "reveal" for .*app\/staging/);
  expect(await app.refused(() => app.approve('ann', number))).toMatch(/^access-denied: .*app\/staging/);
  await app.approve('lea', number);
  expect(await app.stateOf(number)).toBe('APPROVED');
});

test('a promotion of plain values needs no right for its source', async () => {
  await app.approve('ann', await app.submit('max', [set(prod, { POOL: '2' })], promotion));
  expect(await app.stateOf(1n)).toBe('APPROVED');
});

test.each([
  ['a deletion beside the change of a present environment', [set(prod, key), remove(staging)], ''],
  ['a reason that names no environment', [set(prod, key)], 'copy of https://wiki/Keys at revision 7'],
])('%s hides no secret from the approver', async (_, operations, reason) => {
  const review = await app.show('ann', await app.submit('max', operations, { reason }), View.FULL);
  expect([textOf(review), review.notApprovable]).toEqual([expect.stringContaining('zebra'), '']);
});
