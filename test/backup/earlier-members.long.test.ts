import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { afterAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { serverOf } from '../compat/packed-build.ts';
import { bundledMember, LocalCluster } from '../support/cluster.ts';

const waitMs = 90_000;
const earlier = serverOf('level-5-5b21c1f');
let cluster: LocalCluster;
afterAll(() => cluster?.close());

test(
  'version 0.5.0 refuses backup --now with a next step, its backups continue after the upgrade, and it lists the new ones',
  async () => {
    let program = earlier;
    const folder = (): string => join(cluster.directory, 'backups');
    cluster = await LocalCluster.create({
      memberCount: 1,
      program: () => program,
      memberFlags: () => [`--backup-dir=${folder()}`],
    });
    const member = cluster.startMember(1);
    const now = () => run(['backup', '--now', '-e', member.apiAddress, '--timeout=90s']);
    await until(() => member.log.includes('backup is complete'), waitMs);
    await cluster.ready();
    expect(await now()).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("Upgrade them, or run 'env-cli backup FILE'"),
    });

    await cluster.end(1, 'SIGTERM');
    program = bundledMember;
    cluster.startMember(1);
    // The key of the earlier backup is unknown, so the leader stores one.
    await until(() => readdirSync(folder()).some((name) => name.includes('.key-')), waitMs);
    await cluster.ready();
    expect(await now()).toMatchObject({ exitCode: 0 });
    const list = [join(dirname(earlier), 'cli.js'), 'backup', 'list', folder(), '-o', 'json'];
    expect(JSON.parse((await promisify(execFile)(process.execPath, list)).stdout)).toHaveLength(3);
  },
  4 * waitMs,
);
