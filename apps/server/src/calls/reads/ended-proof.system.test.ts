import { Environments } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { changeAccess, grantOf } from '../../testing/access-rules.ts';
import { GuardedApi, outcomeOf } from '../../testing/guarded-api.ts';
import { setOperation } from '../../testing/operations.ts';

test.each<[string, (api: GuardedApi) => Promise<unknown>]>([
  ['read', ({ calls }) => calls.call(Environments.method.get, { name: 'shop' }, 'eve')],
  ['write', (api) => api.write('eve', setOperation('shop', { A: '2' }))],
])('a %s is refused if the member learns after its admission that the caller is blocked', async (_kind, call) => {
  const api = await GuardedApi.start([grantOf('eve', 'developer', 'shop')]);
  const { member } = api;
  await api.write('eve', setOperation('shop', { A: '1' }));
  const read = member.read.bind(member);
  // A follower applies entries while a call waits for its state.
  member.read = async (need, work) => {
    member.read = read;
    await changeAccess(member, [{ kind: 'limit-identity', limit: { principal: 'eve', blocked: true, issuedAfterMs: 0 } }]);
    return await read(need, work);
  };
  const outcome = await outcomeOf(call(api));
  await api.close();
  expect(outcome).toBe('identity-blocked');
});
