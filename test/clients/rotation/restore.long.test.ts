import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { examine } from '../../consensus/cluster/examine.ts';
import { restoreInto } from '../../support/restore.ts';
import { client, cluster, describePostgres, server, started } from './postgres-suite.ts';

describePostgres(15, () => {
  test('after a restore from before a rotation, the proposed commands lead to a working password, and end no login', async () => {
    // The names say what has happened between the backup and the restore.
    const rotations = {
      nothing: await started('nothing'),
      published: await started('published'),
      retired: await started('retired'),
      twice: await started('twice'),
    };
    const backup = join(cluster.directory, 'a.backup');
    const { env } = rotations.nothing;
    expect((await run(['backup', backup], { env })).exitCode).toBe(0);
    const earlier = await rotations.published.read(client);
    await rotations.published.due();
    for (const rotation of [rotations.retired, rotations.twice, rotations.twice]) await rotation.step('--now');
    rotations.published.aheadMs = 0;
    // Programs have these, and no open connection.
    const inUse = [earlier, ...(await Promise.all(Object.values(rotations).map((rotation) => rotation.read(client))))];

    await cluster.end(1, 'SIGTERM');
    rmSync(cluster.member(1).dataDir, { recursive: true });
    await restoreInto(cluster, backup, `--master-key-file=${cluster.masterKeyFile}`);
    cluster.startMember(1);
    await cluster.ready();

    const findings = (await examine(env)).findings.filter(({ id }) => id.startsWith('rotation-'));
    expect(findings.map(({ id }) => id)).toEqual(Object.keys(rotations).map(() => 'rotation-unverified'));
    const repairs: string[] = [];
    for (const rotation of Object.values(rotations)) {
      const { next } = findings.find(({ message }) => message.includes(` ${rotation.state} `))!;
      let result = await rotation.follow(`'${next.replace('FILE', rotation.path)}'`);
      if (result.exitCode !== 0) result = await rotation.follow(result.stderr);
      expect(result.exitCode).toBe(0);
      repairs.push(/The repair ([^,]*)/.exec(result.stderr)?.[1] ?? 'none');
    }
    expect(repairs).toEqual([
      'none',
      'keeps the published password of published_a',
      'gives a new password to retired_a',
      'gives a new password to twice_b',
    ]);
    expect((await examine(env)).ok).toContain('rotations');
    for (const rotation of Object.values(rotations)) {
      expect((await rotation.step()).done).toEqual([]);
      inUse.push(
        await run(['export', rotation.environment, '--reveal', '-o', 'json'], { env }).then(({ stdout }) => {
          const { DB_USER: user, DB_PASSWORD: password } = JSON.parse(stdout) as Record<string, string>;
          return { user: user!, password: password! };
        }),
      );
    }
    for (const credential of inUse) await (await server.connect(credential)).end();
    expect(await rotations.retired.waits()).toContain('a program from before the repair can have the old password');
  }, 180_000);
});
