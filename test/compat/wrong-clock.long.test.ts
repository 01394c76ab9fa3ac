import { resolve } from 'node:path';

import { expect, test } from '@jest/globals';

import { addConsumer } from '../clients/agent/consumer.ts';
import { examine } from '../consensus/cluster/examine.ts';
import { useCluster } from '../kit/cluster.ts';
import { useFolder } from '../kit/folder.ts';
import { runProgram } from '../kit/program.ts';
import { cliCommand } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { MemberClock } from '../support/member-clock.ts';
import { cliOf, previousRelease, serverOf } from './packed-build.ts';

test('an upgrade cures a cluster whose time a member of 0.6.0 has moved ahead', async () => {
  const clock = new MemberClock(useFolder());
  let program = serverOf('level-6-b6c5635');
  const cluster = await useCluster({ access: true, nodeFlags: clock.nodeFlags, program: () => program });
  const { admin, client, processes } = cluster;
  /** What a new token reads, and the temporary grants, after a further write. */
  const newAccess = async (name: string): Promise<unknown[]> => {
    const consumer = await addConsumer(cluster, name);
    await admin.attempt('access grant bob viewer shop/ --for 8h');
    const emergency = ['access', 'grant', 'carol', 'admin', '--for=1h', `--data-dir=${processes.member(1).dataDir}`];
    await runProgram([process.execPath, program, ...emergency]);
    await client.environments.set(name, { LEVEL: 'debug' });
    const { stdout } = await consumer.user.attempt(['get', name, 'LEVEL']);
    return [stdout, (await admin.attempt('access export')).stdout.match(/bob|carol/g)];
  };

  clock.setDaysAhead(120);
  await client.environments.create('shop/a');
  clock.setDaysAhead(0);
  expect(await newAccess('shop/b')).toEqual(['', null]);

  await processes.end(1, 'SIGTERM');
  program = resolve(bundledMember);
  processes.startMember(1);
  await processes.ready();
  expect(await newAccess('shop/c')).toEqual(['debug\n', ['bob', 'carol']]);
  expect((await examine(admin.env)).found['clocks']).toBe('history-ahead');
  expect((await admin.attempt(`audit search --until ${new Date().toISOString()}`)).stderr).toContain(
    'a wrong clock has dated them',
  );
}, 240_000);

test('commands with an expired service token name the cause, and keep the exit code of 0.8.0', async () => {
  const clock = new MemberClock(useFolder());
  const cluster = await useCluster({ access: true, nodeFlags: clock.nodeFlags });
  const { user } = await addConsumer(cluster, 'shop');
  clock.setDaysAhead(40);
  const lines = ['get shop LEVEL', 'set shop A=1', 'whoami', 'run shop -- true', 'watch shop', 'agent shop --once --file=a.env'];
  const released = cliOf(previousRelease)[1]!;
  for (const program of [released, cliCommand[1]!])
    for (const line of lines) {
      const options = { cwd: cluster.folder, env: { ENV_CLI_TIMEOUT: '5s' } };
      const { exitCode, output } = await user.start([process.execPath, program, ...line.split(' ')], options).result();
      expect([program, line, exitCode, output]).toEqual([program, line, 1, expect.stringContaining('token has expired')]);
    }
}, 240_000);
