import type { Client } from '@env-cli/client';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { RawServices } from '../../libs/mirrors/providers/aws/src/testing/ecs-services.ts';
import { RawFunctions } from '../../libs/mirrors/providers/aws/src/testing/lambda-functions.ts';
import { useCluster } from '../kit/cluster.ts';
import { stoppedAtEnd } from '../kit/lifetime.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';

const ministack = emulatorOrSkip('ministack');

(ministack === null ? describe.skip : describe)('mirrors of a real member to AWS workloads (ministack)', () => {
  let aws: RunningEmulator;
  let client: Client;

  beforeAll(async () => {
    aws = stoppedAtEnd(await RunningEmulator.start(ministack!));
    const flags = ['--aws-region=eu-west-1', `--aws-account-id=${aws.account}`];
    ({ client } = await useCluster({ needs: 'mirrors', env: aws.clientEnv, flags }));
  });

  test('a function and a service restart with the variables of their environment, and the status names the revision', async () => {
    const place = { account: aws.account, region: 'eu-west-1', endpoint: aws.endpoint };
    const functions = new RawFunctions(place);
    const services = new RawServices(place);
    await functions.create('shop-api', { PORT: '80' });
    await functions.publish('shop-api', 'live');
    await services.create('shop-api', { PORT: '80' });
    await client.environments.set('shop/api', { DB_URL: 'postgres://db' }, { createIfAbsent: true });
    await client.mirrors.create({ name: 'functions', scope: '/', target: { provider: 'aws-lambda', alias: 'live' } });
    await client.mirrors.create({ name: 'services', scope: '/', target: { provider: 'aws-ecs' } });
    const { behind } = await client.mirrors.wait({ names: ['functions', 'services'], timeoutMs: 60_000 });
    expect(behind).toEqual([]);
    const wanted = { PORT: '80', DB_URL: 'postgres://db' };
    expect([await functions.variables('shop-api', 'live'), await services.variables('shop-api')]).toEqual([wanted, wanted]);
    const notes: string[] = [];
    for await (const { note } of client.mirrors.status('services')) notes.push(note);
    expect(notes).toEqual([expect.stringMatching(/^service shop-api runs revision \d+$/)]);
    await functions.close();
    await services.close();
  });
});
