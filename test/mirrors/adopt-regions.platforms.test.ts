import { beforeAll, describe, expect, test } from '@jest/globals';

import { closedAtEnd, stoppedAtEnd } from '../kit/lifetime.ts';
import { userAt } from '../kit/user.ts';
import { LocalFederation } from '../regions/federation.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { EmulatedStore } from '../support/aws-store.ts';
import { smallFiles } from '../support/cluster.ts';

const moto = emulatorOrSkip('moto');

(moto === null ? describe.skip : describe)('the adoption of Parameter Store (moto) by two regions', () => {
  let aws: RunningEmulator;
  let federation: LocalFederation;

  const cli = async (region: string, line: string): Promise<string> =>
    (await userAt(federation.cluster(region).addresses).run(`${line} --timeout 2m`)).stderr;

  beforeAll(async () => {
    aws = stoppedAtEnd(await RunningEmulator.start(moto!));
    federation = closedAtEnd(
      await LocalFederation.start({
        regions: ['eu', 'us'],
        cluster: () => ({ shortLived: true, env: { ...aws.clientEnv, ...smallFiles } }),
      }),
    );
    await federation.client('eu').regions.setPlacement('team/');
    await federation.settled('team/', 'eu');
  }, 600_000);

  test('after the same adoption in each region, a new home writes the adopted parameters, keeps drift, and releases them', async () => {
    const store = new EmulatedStore(aws);
    await store.putParameter('/acme/App/Prod/KEY', 'first', 'String');
    await store.putParameter('/acme/other/KEY', 'first', 'String');
    const adopt = `cloud adopt m --aws-ssm --account ${aws.account} --region eu-west-1 --target-prefix /acme/ --into team --follow-home --yes`;
    expect(await cli('eu', adopt)).toContain('Run the same command in each region');
    expect(await cli('us', adopt)).toContain('Nothing was imported');
    await store.putParameter('/acme/other/KEY', 'of the pipeline', 'String');
    await federation.client('eu').regions.movePlacement('team/', 'us');
    await cli('us', 'set team/app/prod KEY=second --wait mirrored');
    await expect(cli('us', 'cloud sync push team/other')).rejects.toThrow('KEY changed');
    expect(await cli('us', 'mirror delete m --yes')).toContain('in each region');
    expect(await store.inspect('/acme')).toEqual({
      '/acme/App/Prod/KEY': { Value: 'second', Version: 2, Type: 'String', TagList: [] },
      '/acme/other/KEY': { Value: 'of the pipeline', Version: 2, Type: 'String', TagList: [] },
    });
  }, 600_000);
});
