import { create } from '@bufbuild/protobuf';
import { MirrorSchema, MirrorsStatusResponseSchema } from '@env-cli/wire/messages';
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
