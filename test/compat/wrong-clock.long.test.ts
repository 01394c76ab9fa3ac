import { join, resolve } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { cliProgram, GuardedCluster } from '../agent/guarded-cluster.ts';
import { examine } from '../cluster/examine.ts';
import { bundledMember } from '../support/cluster.ts';
import { MemberClock } from '../support/member-clock.ts';
import { folderOf, serverOf } from './packed-build.ts';

const world = new GuardedCluster();
afterAll(() => world.close());

test('an upgrade cures a cluster whose time a member of 0.6.0 has moved ahead', async () => {
  const clock = new MemberClock(world.folder);
  let program = serverOf('level-6-b6c5635');
  await world.start({}, { nodeFlags: clock.nodeFlags, program: () => program });
  const { admin, cluster, folder } = world;
  const env = {
    ENV_CLI_ENDPOINT: cluster.addresses,
    ENV_CLI_CA: join(folder, 'ca.pem'),
    ENV_CLI_CERT: join(folder, 'user-admin.pem'),
    ENV_CLI_KEY: join(folder, 'user-admin-key.pem'),
  };
  const cli = (line: string) => run(line.split(' '), { env, now: () => new Date() });
  /** What a new token reads, and the temporary grants, after a further write. */
  const newAccess = async (name: string): Promise<unknown[]> => {
    const consumer = await world.consumerOf(name);
    await cli('access grant bob viewer shop/ --for 8h');
    const emergency = ['access', 'grant', 'carol', 'admin', '--for=1h', `--data-dir=${cluster.member(1).dataDir}`];
    expect(await world.spawn([process.execPath, program, ...emergency], {}).exited).toBe(0);
    await admin.environments.set(name, { LEVEL: 'debug' });
    const { stdout } = await run(['get', name, 'LEVEL'], { env: consumer.env });
    return [stdout, (await cli('access export')).stdout.match(/bob|carol/g)];
  };

  clock.setDaysAhead(120);
  await admin.environments.create('shop/a');
  clock.setDaysAhead(0);
  expect(await newAccess('shop/b')).toEqual(['', null]);

  await cluster.end(1, 'SIGTERM');
  program = resolve(bundledMember);
  cluster.startMember(1);
  await cluster.ready();
  await admin.cluster.raiseLevel();
  expect(await newAccess('shop/c')).toEqual(['debug\n', ['bob', 'carol']]);
  expect((await examine(env)).found['clocks']).toBe('history-ahead');
  expect((await cli(`audit search --until ${new Date().toISOString()}`)).stderr).toContain('a wrong clock has dated them');
}, 240_000);

test('commands with an expired service token name the cause, and keep the exit code of 0.6.0', async () => {
  await using stack = new AsyncDisposableStack();
  const own = stack.adopt(new GuardedCluster(), (each) => each.close());
  const clock = new MemberClock(own.folder);
  await own.start({}, { nodeFlags: clock.nodeFlags });
  const { env } = await own.consumerOf('shop');
  clock.setDaysAhead(40);
  const lines = ['get shop LEVEL', 'set shop A=1', 'whoami', 'run shop -- true', 'watch shop'];
  const released = join(folderOf('level-6-b6c5635'), 'dist/cli.js');
  // `agent --once` of 0.6.0 reports a timeout. The refusal that would end it earlier would also remove its files.
  for (const [program, all] of [
    [released, lines],
    [cliProgram, [...lines, 'agent shop --once --file=a.env']],
  ] as const)
    for (const line of all) {
      const { exited, output } = own.spawn([process.execPath, program, ...line.split(' ')], {
        ...env,
        HOME: own.folder,
        ENV_CLI_TIMEOUT: '5s',
      });
      expect([program, line, await exited, output()]).toEqual([program, line, 1, expect.stringContaining('token has expired')]);
    }
}, 240_000);
