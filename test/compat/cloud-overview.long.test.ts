import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { UpgradedMember } from './upgraded-member.ts';

const member = await UpgradedMember.start('level-5-5b21c1f');
const { admin, folder } = member.kit;

test('cloud list shows the mirrors of a member of 0.5.0 without costs, and their objects after its upgrade', async () => {
  const overview = async () => JSON.parse(await member.present('cloud list -o json')) as unknown;
  await member.released('create shop');
  await member.released('set shop A=1');
  await member.released(`mirror create m --file ${join(folder, 'files')} --format json`);
  await member.released('mirror wait --timeout 1m');
  expect(await overview()).toMatchObject({
    mirrors: [{ name: 'm', state: 'delivered', objectCount: null, monthlyCostUsd: null }],
    totalUsd: null,
    costError: { reason: 'EARLIER_VERSION' },
  });
  expect((await admin.attempt('cloud list')).stderr).toMatch(/^Objects, .* Upgrade the members\.\n$/);
  await member.restart('present');
  await member.present('cloud cost --timeout 1m');
  expect(await overview()).toMatchObject({ mirrors: [{ objectCount: 1, costState: 'known' }], totalUsd: 0, complete: true });
}, 300_000);
