import { expect, test } from '@jest/globals';

import { heavyCallerFindings } from './callers.ts';

test.each([
  ['service:default/a', true, 'env-cli access block service:default/a'],
  ['a $(b)\n', true, "env-cli access block 'a $(b)?'"],
  ['--help', true, 'env-cli cluster status --callers'],
  ['address 10.0.0.1', false, 'env-cli cluster status --callers'],
])('for the heavy caller %j (blockable: %s), doctor proposes %s', (name, blockable, next) => {
  const caller = { name, blockable, timeShare: 0.9, connections: 1, addedBytes: 0, heavyIn: ['time', 'of a later version'] };
  expect(heavyCallerFindings(caller)).toMatchObject([{ id: 'caller-time', next }]);
});
