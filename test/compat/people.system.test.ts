import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { inviteAtMember, newMachine } from '../security/people/team.ts';
import { bundledMember } from '../support/cluster.ts';
import { cliOf, serverOf } from './packed-build.ts';

const released = 'level-7-7b047ee';

test('a cluster with a member of 0.7.0 refuses to invite and says why, and still removes a user', async () => {
  let isUpgraded = false;
  const cluster = await useCluster({
    members: 3,
    access: true,
    program: (id) => (isUpgraded && id === 1 ? bundledMember : serverOf(released)),
  });
  const { admin, processes } = cluster;
  await processes.end(1);
  isUpgraded = true;
  await processes.startStopped();
  const [present, earlier] = cluster.addresses.split(',').map((address) => admin.with({ env: { ENV_CLI_ENDPOINT: address } }));
  for (const user of [present!, earlier!]) {
    expect(await user.attempt('invite bob')).toMatchObject({
      exitCode: 1,
      stdout: '',
      stderr: expect.stringContaining('when no member runs 0.7.0'),
    });
    await user.run('access grant lea viewer shop/');
    expect(await user.output('access remove lea --yes')).toMatch(/revoke +lea[^]*lea was removed/);
  }
  expect((await inviteAtMember(cluster, 'bob', '--admin')).stderr).toContain('needs feature level 8');
  expect(await admin.output('cluster alarms')).not.toContain('emergency-access');
});

test('the command line of 0.7.0 uses a stored login, and after its removal and an unblock, no login returns', async () => {
  const { admin } = await useCluster({ access: true });
  const bob = newMachine();
  await bob.run(['login', (await admin.run('invite bob --grant viewer:shop/')).stdout.trim(), '--yes']);
  const run = async (user: typeof bob, line: string): Promise<string> =>
    (await user.start([...cliOf(released), ...line.split(' ')]).result()).output;
  expect(await run(bob, 'who-am-i')).toMatch(/^bob\n/);
  expect(await run(admin, 'access remove bob --yes')).toContain('bob was removed');
  await run(admin, 'access unblock bob');
  expect(await admin.output('access blocked')).toContain('No identity is blocked');
  expect((await bob.attempt('who-am-i')).stderr).toContain('does not prove an identity');
});
