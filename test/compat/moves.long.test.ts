import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

jest.setTimeout(180_000);

const member = await UpgradedMember.start('level-5-5b21c1f');
const { admin, client } = member.kit;

const output = async (line: string): Promise<string> => (await admin.attempt(line)).output;

test('with a member of 0.5.0, a move works, and its dry run says that the check was incomplete', async () => {
  await member.released('create unread/one A=1');
  expect(await output('move unread/one unread/two --dry-run')).toContain('was incomplete');
  expect(await output('move unread/one unread/two')).toMatch(/^unread\/one is now unread\/two/);
});

test('a move out of a protection that 0.5.0 stored is reviewed at level 5, and fails at level 6', async () => {
  const lost = 'These match shop/prod, but not shop/production: the protection of shop/prod.';
  await member.released('create shop/prod POOL_SIZE=10');
  await member.released('protect shop/prod --self-approval');
  expect(await output('move shop/prod shop/production --request')).toContain('request 1');
  expect(await output('request show 1')).toContain('shop/production would be created');

  await member.restart('present');
  expect(await output('request show 1')).toContain(`shop/prod moves to shop/production. All values are equal.\n\n${lost}`);
  expect(await member.released('request show 1')).toContain('shop/production would be created');

  await member.present('cluster level --raise');
  await until(async () => (await output('request show 1')).includes('would be refused now'), 120_000);
  await client.requests.approve(1, (await client.requests.show(1)).nonce);
  expect((await client.requests.wait(1)).request).toMatchObject({
    state: 'failed',
    problem: 'it would move shop/prod to a name that is not protected as strictly',
  });

  const refusal = await member.released('move shop/prod shop/production --request').catch((error: Error) => error.message);
  await member.released(/`env-cli (protect shop\/production --self-approval)`/.exec(refusal)![1]!);
  await member.released('move shop/prod shop/production --request');
  await member.released('request approve 2 --yes');
  await expect(member.released('set shop/production POOL_SIZE=0')).rejects.toThrow('is protected');
});
