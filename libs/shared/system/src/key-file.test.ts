import { expect, test } from '@jest/globals';

import { isKeyFilePrivate } from './key-file.ts';

test.each([
  // mode  uid   private
  [0o600, 1000, true],
  [0o400, 1000, true],
  [0o440, 1000, false],
  [0o604, 1000, false],
  [0o600, 0, true],
  [0o440, 0, true],
  [0o640, 0, true],
  [0o660, 0, false],
  [0o450, 0, false],
  [0o444, 0, false],
])('a key file with mode %o and owner %i is private: %p', (mode, uid, isPrivate) => {
  // The file type is encoded above these nine bits.
  expect(isKeyFilePrivate({ mode: 0o100000 | mode, uid })).toBe(isPrivate);
});
