import { create } from '@bufbuild/protobuf';
import { DeliveryState, MirrorSchema, MirrorsStatusResponseSchema } from '@env-cli/wire/messages';
import { expect, test } from '@jest/globals';

import { checkedHealth } from './mirror-state.ts';

test.each([
  [{}, 'Delivered'],
  [undefined, 'Checking'],
  [{ repairingCount: 2n }, '2 retrying'],
  [{ scanError: 'locked' }, 'Scan failed'],
])('a mirror without pending deliveries and with the status %p is shown as %s', (status, shown) => {
  expect(checkedHealth(create(MirrorSchema), status && create(MirrorsStatusResponseSchema, status)).children).toBe(shown);
});

test.each([
  ['Deleting', []],
  ['Deletion stuck', [{ state: DeliveryState.BLOCKED_BY_POLICY }]],
  ['Deletion stuck', [{ state: DeliveryState.TARGET_ERROR }]],
])('a deletion without a failed attempt is shown as %s if its deliveries have the problems %j', (shown, environments) => {
  const mirror = create(MirrorSchema, { deleting: true, pendingCount: 1n });
  expect(checkedHealth(mirror, create(MirrorsStatusResponseSchema, { environments })).children).toBe(shown);
});
