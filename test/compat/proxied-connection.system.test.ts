import { join } from 'node:path';

import { beforeAll, expect, jest, test } from '@jest/globals';

import { useFolder } from '../kit/folder.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { runProgram } from '../kit/program.ts';
import { type ProxiedCluster, useProxiedCluster } from '../api/proxy/proxied-cluster.ts';
import { usePublicConnection } from '../api/proxy/public-connection.ts';
import { Driver, type Env, keyHash, type Line } from '../clients/sdks/driver.ts';
import { buildDrivers, type Sdk, sdksMissing } from '../clients/sdks/tools.ts';
import { describeWhere } from '../support/capability.ts';
import { go } from '../support/go-checks.ts';
import { folderOf, previousRelease } from './packed-build.ts';

jest.setTimeout(600_000);

const root = folderOf(previousRelease);

describeWhere('released clients with a connection that was created through a proxy', sdksMissing, () => {
  let proxied: ProxiedCluster;
  let connection: Env;
  let sdks: readonly Sdk[];

  beforeAll(async () => {
    proxied = await useProxiedCluster();
    connection = await usePublicConnection(proxied);
    sdks = await buildDrivers(useFolder(), root);
  });

  test('the released env-cli-run reads through the proxy', async () => {
    const program = join(useFolder(), 'env-cli-run');
    await go(join(root, 'sdk/go'), 'build', '-ldflags=-s -w', '-o', program, './cmd/env-cli-run');
    expect((await runProgram([program, 'shop/prod', '--', 'printenv', 'LEVEL'], { env: connection })).stdout).toBe('info\n');
  });

  test('the released SDKs follow through the proxy, and keep their values during PROXY_MISCONFIGURED', async () => {
    const { proxy } = proxied;
    const env = { ...connection, PYTHONPATH: join(root, 'sdk/python/src') };
    const drivers = sdks.map((sdk) => closedAtEnd(new Driver(sdk, { args: ['live', 'shop/prod'], env })));
    const all = (fits: (line: Line) => boolean) => Promise.all(drivers.map((driver) => driver.next('status', fits)));
    expect(await all(({ state }) => state === 'following')).toMatchObject([{ keyHash }, { keyHash }]);

    proxy.headers = { 'x-forwarded-proto': undefined };
    proxy.cut();
    const away = { state: 'away', keyHash, message: expect.stringContaining('X-Forwarded-Proto') };
    expect(await all(({ message }) => String(message).includes('X-Forwarded-Proto'))).toMatchObject([away, away]);

    proxy.headers = {};
    await all(({ state }) => state === 'following');
    expect(drivers.map((driver) => driver.linesOf('change').length)).toEqual([1, 1]);
  });
});
