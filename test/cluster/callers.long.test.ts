import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { levelOf, releasedBuilds, unpackBuild } from '../compat/packed-build.ts';
import { bundledMember, LocalCluster } from '../support/cluster.ts';
import { examine } from './examine.ts';

test('the list of callers names members that are down or run 0.6.0', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-callers-'));
  stack.defer(() => rmSync(folder, { recursive: true }));
  const released = unpackBuild(
    releasedBuilds().find((build) => levelOf(build) === 6)!,
    folder,
  );
  const cluster = await LocalCluster.start({ program: (id) => (id === 2 ? released : bundledMember) });
  stack.defer(() => cluster.close());
  await cluster.end(3);
  const at = (id: number) => ({ ENV_CLI_ENDPOINT: cluster.member(id).apiAddress });

  const mixed = await run(['cluster', 'status', '--callers'], { env: at(1) });
  expect(mixed).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('address 127.0.0.1') });
  expect(mixed.stderr).toMatch(/member 2 are missing: it runs an earlier version.*\n.*member 3 are missing: cannot connect/);
  expect((await examine(at(1), '--timeout', '40s')).found['callers']).toBe('member-unseen');

  const earlier = await run(['cluster', 'status', '--callers'], { env: at(2) });
  expect(earlier).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('does not count callers. Upgrade it') });
  expect((await examine(at(2), '--timeout', '40s')).found['callers']).toBeUndefined();
}, 240_000);
