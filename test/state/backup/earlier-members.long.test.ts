import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { serverOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { bundledMember } from '../../support/cluster.ts';

const waitMs = 90_000;
const build = 'level-5-5b21c1f';

test(
  'the backups of version 0.5.0 stay in the list after the upgrade, and new ones follow',
  async () => {
    let program = serverOf(build);
    const folder = join(useFolder(), 'backups');
    const { admin, processes: cluster } = await useCluster({ program: () => program, flags: [`--backup-dir=${folder}`] });
    await until(() => cluster.member(1).log.includes('backup is complete'), waitMs);
    const [released] = readdirSync(folder);

    await cluster.end(1, 'SIGTERM');
    program = bundledMember;
    cluster.startMember(1);
    // The key of the earlier backup is unknown, so the leader stores one.
    await until(() => readdirSync(folder).some((name) => /\.backup\.e\d/.test(name)), waitMs);
    await cluster.ready();
    await admin.run('backup --now');
    expect((await admin.run(['backup', 'list', folder, '-o', 'json'])).stdout).toContain(released);
  },
  4 * waitMs,
);
