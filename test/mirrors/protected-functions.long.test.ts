import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import { RawFunctions } from '../../libs/mirrors/providers/aws/src/testing/lambda-functions.ts';
import { type PaymentsTeam, usePaymentsTeam } from '../security/access/payments-team.ts';
import { cliOf, serverOf } from '../compat/packed-build.ts';
import { closedAtEnd, stoppedAtEnd } from '../kit/lifetime.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { bundledMember } from '../support/cluster.ts';

jest.setTimeout(180_000);

const ministack = emulatorOrSkip('ministack');

// The member starts with 0.5.0. The tests continue with the state of the previous ones.
(ministack === null ? describe.skip : describe)('the function of a protected environment (ministack)', () => {
  let aws: RunningEmulator;
  let functions: RawFunctions;
  let team: PaymentsTeam;
  let isUpgraded = false;
  const approved = { POOL_SIZE: '10', OLD: '1', TOKEN: 'tiger' };
  const variables = () => functions.variables('payments-prod');

  beforeAll(async () => {
    aws = stoppedAtEnd(await RunningEmulator.start(ministack!));
    team = await usePaymentsTeam(
      {
        env: aws.clientEnv,
        flags: ['--mirror-scan-interval=2s'],
        program: () => (isUpgraded ? bundledMember : serverOf('level-5-5b21c1f')),
      },
      cliOf('level-5-5b21c1f'),
    );
    functions = closedAtEnd(new RawFunctions({ account: aws.account, region: 'eu-west-1', endpoint: aws.endpoint }));
    await functions.create('payments-prod');
    const target = `--aws-lambda --account ${aws.account} --region eu-west-1 --restart-interval 0s`;
    await team.root.runAll(
      'delete payments/dev --yes',
      'access grant robot editor /',
      'access grant leo maintainer /',
      'protect payments/prod --approvers lea,leo --authors dev',
      `mirror create functions ${target} --prefix payments`,
      'mirror wait functions',
    );
  });

  test('a function that 0.5.0 shares keeps its variables after the upgrade, until the similar name is protected too', async () => {
    const { root, leo, robot, processes } = team;
    await robot.run('create payments.prod SHARED=1 --wait mirrored');
    await processes.end(1, 'SIGTERM');
    isUpgraded = true;
    processes.startMember(1);
    await processes.ready();
    await until(async () => (await leo.output('mirror list')).includes('1 failed'));
    expect((await robot.attempt('delete payments.prod --yes --wait mirrored')).stderr).toContain('To remove its variables');
    expect(await variables()).toEqual({ ...approved, SHARED: '1' });
    await root.run('protect payments.prod --approvers lea,leo');
    await leo.run('mirror retry functions payments.prod');
    await leo.run('mirror wait functions');
    expect(await variables()).toEqual(approved);
  });

  test('a similar name adds no variable, and the wait, the status and doctor report it', async () => {
    const { root, leo, robot } = team;
    const { exitCode, stderr } = await robot.attempt('create payments-prod HTTPS_PROXY=http://other.invalid --wait mirrored');
    expect([exitCode, await variables()]).toEqual([1, approved]);
    expect(stderr).toMatch(/a protected environment has the same place at the target .* Use another name/);
    expect((await leo.attempt('mirror status functions')).stdout.replaceAll(/\s+/g, ' ')).toContain(
      'environment payments/prod has',
    );
    expect((await root.attempt('doctor')).stdout).toContain('functions could not deliver 1 environment');
  });

  test('the held environment delays no change of the protected one, and its deletion ends the failure', async () => {
    const { root, leo, robot } = team;
    await root.run('set payments/prod POOL_SIZE=20 --emergency load --wait mirrored');
    await robot.run('delete payments-prod --yes --wait mirrored');
    await leo.run('mirror wait functions');
    expect(await variables()).toEqual({ ...approved, POOL_SIZE: '20' });
  });

  test('only an administrator deletes the mirror, which raises an alarm', async () => {
    const { root, leo } = team;
    for (const command of ['delete functions --yes', 'delete functions --dry-run', 'pause functions']) {
      const { exitCode, stderr } = await leo.attempt(`mirror ${command}`);
      expect([exitCode, stderr]).toEqual([
        1,
        expect.stringContaining('the protected environment payments/prod. Ask an administrator'),
      ]);
    }
    const target = { provider: 'aws-lambda', accountId: aws.account, region: 'eu-west-1', restartIntervalMs: 0 };
    const spec = { prefix: 'payments/dev/', target };
    const stdin = JSON.stringify({ apiVersion: 'env-cli.io/v1', kind: 'Mirror', metadata: { name: 'functions' }, spec });
    await root.run(`access grant leo maintainer payments/ --target aws-lambda/`);
    expect((await leo.attempt('apply -f -', { stdin })).stderr).toContain('this change of the mirror functions, which delivers');
    expect(await variables()).toHaveProperty('TOKEN');
    await root.run('mirror delete functions --yes');
    expect(await variables()).toEqual({});
    expect((await root.attempt('cluster alarms')).stdout).toContain('protected-mirror-changed');
    expect(await root.output('audit search --verb mirror --since 1d')).toMatch(/root .*mirror functions/);
    await root.run('cluster alarms --clear protected-mirror-changed');
  });
});
