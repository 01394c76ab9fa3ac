import { expect, test } from '@jest/globals';

import { deliverySlotsOf } from './delivery-slots.ts';

test.each([
  [Infinity, true, 10_000, null],
  [20_000, false, 10_000, null],
  [19_999, false, 9_999, expect.stringContaining('to 20000')],
  [20_000, true, 5_000, expect.stringContaining('to 40000')],
])('a member with %d open files (HTTP API: %s) runs %d deliveries', (openFilesMax, hasHttpApi, count, shortage) => {
  expect(deliverySlotsOf({ deliveriesMax: 10_000, openFilesMax, hasHttpApi })).toEqual({ count, shortage });
});
