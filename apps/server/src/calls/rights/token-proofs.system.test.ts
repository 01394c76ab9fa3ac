import { failuresPerSecondMax } from '@env-cli/identity';
import { Access } from '@env-cli/wire';
import { expect, jest, test } from '@jest/globals';

import { switchAccessOn } from '../../testing/access-rules.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';

test('a loop with a deleted token is limited, and does not lock out a valid token at its address', async () => {
  const member = FakeMember.alone();
  const faults = { unexpected: () => undefined, broken: () => undefined };
  const api = await InProcessApi.of(member, { deadlineMs: 60_000, faults, hasTls: true });
  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now());
  try {
    await switchAccessOn(member, []);
    const deleted = await api.call(Access.method.createToken, { service: 'loop' }, 'root');
    const valid = await api.call(Access.method.createToken, { service: 'shop' }, 'root');
    await api.call(Access.method.deleteToken, { id: deleted.id }, 'root');
    for (let n = 0; n < failuresPerSecondMax; n++)
      await expect(api.call(Access.method.whoAmI, {}, deleted.token)).rejects.toThrow('token-rejected');
    await expect(api.call(Access.method.whoAmI, {}, deleted.token)).rejects.toThrow('too-busy');
    expect(await api.call(Access.method.whoAmI, {}, valid.token)).toMatchObject({ principal: 'service:default/shop' });
  } finally {
    clock.mockRestore();
    await api.close();
  }
});
