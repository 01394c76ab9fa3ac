import { join, resolve } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';
import { examine } from '../cluster/examine.ts';
import { bundledMember } from '../support/cluster.ts';
import { MemberClock } from '../support/member-clock.ts';
import { serverOf } from './packed-build.ts';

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
