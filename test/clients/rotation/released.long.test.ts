import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { cliOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { runProgram } from '../../kit/program.ts';
import { describeWhere } from '../../support/capability.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { Rotation } from './rotation.ts';

describeWhere('version 0.5.0', postgresMissing(15), () => {
  const server = new PostgresServer();
  beforeAll(() => closedAtEnd(server).start(15));

  test('the rotator continues from the state and the users that version 0.5.0 has left', async () => {
    const { admin, folder } = await useCluster({ needs: 'signals' });
    await admin.run('create db');
    const rotation = new Rotation(folder, 'db', admin.env);
    const released = async (...flags: readonly string[]): Promise<string> =>
      (await runProgram([...cliOf('level-5-5b21c1f'), 'rotate', '-f', rotation.path, ...flags], { env: admin.env })).stdout;
    await rotation.usePostgres(server, 'shop', async () => server.sql(await released('--print-setup')));
    const comments = async (): Promise<unknown[]> =>
      await server.sql(
        "SELECT shobj_description(oid, 'pg_authid') AS text FROM pg_roles WHERE rolname ~ '^shop_.$' ORDER BY rolname",
      );
    rotation.set({ every: '1s', drain: '1h' });
    await until(async () => (JSON.parse(await released('-o', 'json')) as { generation: number }).generation === 2, 60_000);

    // The state does not say whether the earlier runs have seen a use or who has read the password, so the drain begins again.
    rotation.aheadMs = 7_200_000;
    expect(await rotation.step()).toMatchObject({
      phase: 'draining',
      generation: 2,
      waitsFor: [{ kind: 'drain' }, { kind: 'reader' }],
    });
    expect(await comments()).toEqual([
      { text: expect.stringContaining('state db-state') },
      { text: 'env-cli rotate: generation 2' },
    ]);
    rotation.aheadMs += 3_600_000;
    expect((await rotation.step()).done).toEqual(['retire']);
    rotation.aheadMs = 0;
    await until(async () => (await rotation.step()).generation === 3, 60_000);
  }, 180_000);
});
