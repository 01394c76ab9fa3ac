import { create } from '@bufbuild/protobuf';
import { Environments, OperationSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import { setOperation } from '../../testing/operations.ts';

test('a session id of a wrong length is refused, also in a write that is encoded to measure it', async () => {
  const api = await GuardedApi.start([]);
  const session = { sessionId: new Uint8Array(3), sequence: 1n, firstIncomplete: 1n };
  const parents = create(OperationSchema, { environment: 'a', action: { case: 'setParents', value: { parents: ['b'] } } });
  try {
    for (const operation of [setOperation('a', { A: '1' }), parents])
      expect(await outcomeOf(api.calls.call(Environments.method.write, { operations: [operation], session }, 'root'))).toBe(
        'invalid',
      );
  } finally {
    await api.close();
  }
});
