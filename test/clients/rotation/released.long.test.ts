import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { UpgradedMember } from '../../compat/upgraded-member.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { Rotation } from './rotation.ts';

describeWhere('version 0.5.0', postgresMissing(15), () => {
  const server = new PostgresServer();
  let member: UpgradedMember;
  beforeAll(async () => {
    [member] = await Promise.all([UpgradedMember.start('level-5-5b21c1f'), closedAtEnd(server).start(15)]);
  });

  test('the rotators of 0.5.0 and of this version continue the rotation of each other, on a member of 0.5.0', async () => {
    await member.released('create db');
    const rotation = new Rotation(member.kit.folder, 'db', member.kit.admin.env);
    const released = async (flags = ''): Promise<unknown> =>
      JSON.parse(await member.released(`rotate -f ${rotation.path} -o json${flags}`));
    await rotation.usePostgres(server, 'shop', async () =>
      server.sql(await member.released(`rotate -f ${rotation.path} --print-setup`)),
    );
    const comments = async (): Promise<unknown[]> =>
      await server.sql(
        "SELECT shobj_description(oid, 'pg_authid') AS text FROM pg_roles WHERE rolname ~ '^shop_.$' ORDER BY rolname",
      );
    rotation.set({ every: '1s', drain: '1h' });
    await until(async () => ((await released()) as { generation: number }).generation === 2, 60_000);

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

    rotation.set({ every: '30d' });
    expect(await released(' --retire')).toMatchObject({ generation: 3, done: ['retire'], stop: null, trouble: null });
    expect(await released(' --now')).toMatchObject({ generation: 4, user: 'shop_b', phase: 'idle' });
    expect(await rotation.due()).toMatchObject({ generation: 5, user: 'shop_a' });

    // It reads the generation beside the mark, and so still notices a state that is behind.
    await server.sql("COMMENT ON ROLE shop_a IS 'env-cli rotate: generation 6'");
    await expect(released()).rejects.toThrow('later generation');
  }, 180_000);

  test('self-approval with an exempt rotator needs feature level 6, because a member of 0.5.0 would refuse it', async () => {
    const protect = (): Promise<string> => member.present('protect db --self-approval --exempt rotator');
    await member.restart('present');
    await expect(protect()).rejects.toThrow('level 6');
    await member.present('cluster level --raise');
    await protect();
  });
});
