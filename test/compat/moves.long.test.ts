import { expect, jest, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(180_000);

const member = await UpgradedMember.start('level-5-5b21c1f');
const { admin, client } = member.kit;

test('a move out of a protection, which 0.5.0 has stored as a request, fails after the upgrade', async () => {
  await member.released('create shop/prod POOL_SIZE=10');
  await member.released('protect shop/prod --self-approval');
  await member.released('move shop/prod shop/production --request');

  await member.restart('present');
  expect((await admin.attempt('request show 1')).output).toContain('would be refused now');
  await client.requests.approve(1, (await client.requests.show(1)).nonce);
  expect((await client.requests.wait(1)).request).toMatchObject({
    state: 'failed',
    problem: 'it would move shop/prod to a name that is not protected as strictly',
  });
});
