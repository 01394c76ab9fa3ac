import { expect, test } from '@jest/globals';

import { newMachine } from '../security/people/team.ts';
import { cliOf, previousRelease } from './packed-build.ts';
import { UpgradedMember } from './upgraded-member.ts';

test('a login of the previous release continues after the upgrade, and does not return after a removal and an unblock', async () => {
  const member = await UpgradedMember.start(previousRelease, { access: true });
  const bob = newMachine();
  const released = async (...words: readonly string[]): Promise<string> =>
    (await bob.start([...cliOf(previousRelease), ...words]).result()).output;
  await released('login', (await member.released('invite bob --grant viewer:shop/')).trim(), '--yes');
  await member.restart('present');
  for (const output of [await released('who-am-i'), await bob.output('who-am-i')]) expect(output).toMatch(/^bob\n/);
  await member.released('access remove bob --yes');
  await member.released('access unblock bob');
  expect(await member.kit.admin.output('access blocked')).toContain('No identity is blocked');
  expect((await bob.attempt('who-am-i')).stderr).toContain('does not prove an identity');
});
