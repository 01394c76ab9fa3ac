import { expect, test } from '@jest/globals';

import { limits } from '../limits.ts';
import { BufferedBodies } from './buffered-bodies.ts';

test('a client that fills the memory for bodies is refused, and others get a limited reserve', () => {
  const bodies = new BufferedBodies();
  bodies.add('bulk', limits.largeBufferedBytesMax);
  expect(() => bodies.requireSpace('bulk', 1, true)).toThrow('exceed');
  expect(() => bodies.requireSpace('shop', limits.bodyBytesMax, true)).not.toThrow();
  bodies.add('others', limits.reserveBytes);
  expect(() => bodies.requireSpace('shop', 1, true)).toThrow('exceed');
});
