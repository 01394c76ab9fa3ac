import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import {
  attempt,
  folder,
  output,
  restoreCluster,
  secret,
  submit,
  useApprovalCluster,
  valueOf,
  waitMs,
} from './approval-cluster.ts';

useApprovalCluster(3);

test('a restored cluster has the protections and ends temporary values, but has no requests', async () => {
  await output('root', 'protect payments/prod --approvers lea,leo --authors dev');
  await output('dev', 'create payments/test OTHER=1');
  const backup = join(folder, 'backup');
  const number = await submit(`set payments/prod TOKEN=${secret} --request`);
  await output('dev', 'set payments/test OTHER=3 --for 5s');
  await output('root', `backup ${backup}`);
  await restoreCluster(backup);
  await until(async () => (await valueOf('payments/test', 'OTHER')) === '1', waitMs);
  expect((await attempt('lea', `request show ${number}`)).exitCode).toBe(3);
  expect((await attempt('dev', 'set payments/prod A=1')).stderr).toContain('is protected');
  expect(await output('lea', `request approve ${await submit('set payments/prod A=1 --request')} --yes`)).toContain(
    'was applied',
  );
}, 120_000);
