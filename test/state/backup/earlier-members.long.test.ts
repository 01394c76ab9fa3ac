import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { cliOf, serverOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { bundledMember } from '../../support/cluster.ts';

const waitMs = 90_000;
const build = 'level-5-5b21c1f';

test(
  'version 0.5.0 refuses backup --now with a next step, its backups continue after the upgrade, and it lists the new ones',
  async () => {
    let program = serverOf(build);
    const folder = join(useFolder(), 'backups');
    const { admin, processes: cluster } = await useCluster({ program: () => program, flags: [`--backup-dir=${folder}`] });
    const now = () => admin.attempt('backup --now');
    await until(() => cluster.member(1).log.includes('backup is complete'), waitMs);
    expect(await now()).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("Upgrade them, or run 'env-cli backup FILE'"),
    });

    await cluster.end(1, 'SIGTERM');
    program = bundledMember;
    cluster.startMember(1);
    // The key of the earlier backup is unknown, so the leader stores one.
    await until(() => readdirSync(folder).some((name) => /\.backup\.e\d/.test(name)), waitMs);
    await cluster.ready();
    expect(await now()).toMatchObject({ exitCode: 0 });
    const list = [...cliOf(build), 'backup', 'list', folder, '-o', 'json'];
    expect(JSON.parse((await runProgram(list)).stdout)).toHaveLength(3);
  },
  4 * waitMs,
);
