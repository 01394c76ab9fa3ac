import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { RawFunctions } from '../../libs/providers/aws/src/testing/lambda-functions.ts';
import { attempt, cluster, folder, output, useApprovalCluster, waitMs } from '../access/approval-cluster.ts';
import { serverOf } from '../compat/packed-build.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { bundledMember } from '../support/cluster.ts';

jest.setTimeout(180_000);

const ministack = emulatorOrSkip('ministack');

const released = (): string => serverOf('level-5-5b21c1f');

function releasedCommand(user: string, line: string): Promise<unknown> {
  const certs = join(folder, 'certs');
  const env = {
    HOME: folder,
    ENV_CLI_ENDPOINT: cluster.addresses,
    ENV_CLI_CA: join(certs, 'ca.pem'),
    ENV_CLI_CERT: join(certs, `user-${user}.pem`),
    ENV_CLI_KEY: join(certs, `user-${user}-key.pem`),
  };
  return promisify(execFile)(process.execPath, [join(dirname(released()), 'cli.js'), ...line.split(' ')], { env });
}

// The member starts with 0.5.0. The tests continue with the state of the previous ones.
(ministack === null ? describe.skip : describe)('the function of a protected environment (ministack)', () => {
  let aws: RunningEmulator;
  let functions: RawFunctions;
  let isUpgraded = false;
  const approved = { POOL_SIZE: '10', OLD: '1', TOKEN: 'tiger' };
  const variables = () => functions.variables('payments-prod');

  beforeAll(async () => {
    aws = await RunningEmulator.start(ministack!);
  });
  useApprovalCluster(1, () => ({
    env: aws.clientEnv,
    flags: ['--mirror-scan-interval=2s'],
    program: () => (isUpgraded ? bundledMember : released()),
  }));
  beforeAll(async () => {
    functions = new RawFunctions({ account: aws.account, region: 'eu-west-1', endpoint: aws.endpoint });
    await functions.create('payments-prod');
    const target = `--aws-lambda --account ${aws.account} --region eu-west-1 --restart-interval 0s`;
    for (const command of [
      'delete payments/dev --yes',
      'access grant robot editor',
      'access grant leo maintainer',
      'protect payments/prod --approvers lea,leo --authors dev',
      `mirror create functions ${target} --prefix payments`,
      'mirror wait functions',
    ])
      await output('root', command);
  });
  afterAll(async () => {
    await functions?.close();
    await aws?.stop();
  });

  test('a function that 0.5.0 shares keeps its variables after the upgrade, until the similar name is protected too', async () => {
    await output('robot', 'create payments.prod SHARED=1 --wait mirrored');
    await cluster.end(1, 'SIGTERM');
    isUpgraded = true;
    cluster.startMember(1);
    await cluster.ready();
    await until(async () => (await output('leo', 'mirror list')).includes('1 failed'), waitMs);
    expect((await attempt('robot', 'delete payments.prod --yes --wait mirrored')).stderr).toContain('To remove its variables');
    expect(await variables()).toEqual({ ...approved, SHARED: '1' });
    await output('root', 'protect payments.prod --approvers lea,leo');
    await output('leo', 'mirror retry functions payments.prod');
    await output('leo', 'mirror wait functions');
    expect(await variables()).toEqual(approved);
  });

  test('a similar name adds no variable, and the wait, the status and doctor report it', async () => {
    const { exitCode, stderr } = await attempt('robot', 'create payments-prod HTTPS_PROXY=http://other.invalid --wait mirrored');
    expect([exitCode, await variables()]).toEqual([1, approved]);
    expect(stderr).toMatch(/a protected environment has the same place at the target .* Use another name/);
    expect((await attempt('leo', 'mirror status functions')).stdout.replaceAll(/\s+/g, ' ')).toContain(
      'environment payments/prod has',
    );
    expect((await attempt('root', 'doctor')).stdout).toContain('functions could not deliver 1 environment');
  });

  test('the held environment delays no change of the protected one, and its deletion ends the failure', async () => {
    await output('root', 'set payments/prod POOL_SIZE=20 --emergency load --wait mirrored');
    await output('robot', 'delete payments-prod --yes --wait mirrored');
    await output('leo', 'mirror wait functions');
    expect(await variables()).toEqual({ ...approved, POOL_SIZE: '20' });
  });

  test('only an administrator deletes the mirror, which raises an alarm', async () => {
    for (const command of ['delete functions --yes', 'delete functions --dry-run', 'pause functions']) {
      const { exitCode, stderr } = await attempt('leo', `mirror ${command}`);
      expect([exitCode, stderr]).toEqual([
        1,
        expect.stringContaining('the protected environment payments/prod. Ask an administrator'),
      ]);
    }
    const target = { provider: 'aws-lambda', accountId: aws.account, region: 'eu-west-1', restartIntervalMs: 0 };
    const spec = { prefix: 'payments/dev', target };
    const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'functions' }, spec });
    await output('root', `access grant leo maintainer payments/ --target aws-lambda/`);
    expect((await attempt('leo', 'apply -f -', { stdin })).stderr).toContain(
      'this change of the mirror functions, which delivers',
    );
    await expect(releasedCommand('leo', 'mirror delete functions --yes')).rejects.toThrow('Ask an administrator');
    expect(await variables()).toHaveProperty('TOKEN');
    await output('root', 'cluster level --raise');
    await output('root', 'mirror delete functions --yes');
    expect(await variables()).toEqual({});
    expect((await attempt('root', 'cluster alarms')).stdout).toContain('protected-mirror-changed');
    expect(await output('root', 'audit search --verb mirror --since 1d')).toMatch(/root .*mirror functions/);
    await output('root', 'cluster alarms --clear protected-mirror-changed');
  });
});
