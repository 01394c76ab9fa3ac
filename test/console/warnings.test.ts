import { expect, jest, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { describeWhere } from '../support/capability.ts';
import { chromiumMissing } from './browser.ts';
import { Stage } from './stage.ts';

jest.setTimeout(120_000);

describeWhere('the page of the cluster', chromiumMissing, () => {
  const stage = new Stage(1);

  test('the console warns about a certificate that ends', async () => {
    const visitor = await stage.person('/cluster');
    await visitor.sees('Healthy');
    const line = `certs member 1 --renew --for 5d --directory ${stage.site.adminEnv['XDG_CONFIG_HOME']}`;
    expect((await run(line.split(' '), { now: () => new Date() })).exitCode).toBe(0);
    await visitor.sees('env-cli cluster renew FOLDER');
    await visitor.sees('Needs attention');
    await visitor.inspect('cluster-warnings');
  });
});
